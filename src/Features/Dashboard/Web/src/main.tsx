import { render } from "preact";
import { App } from "./App";
import { connect } from "./api/socket";
import { takeToken } from "./api/token";
import { applyTheme } from "./theme";

applyTheme();
connect(takeToken());
const root = document.getElementById("app");
if (root) render(<App />, root);
