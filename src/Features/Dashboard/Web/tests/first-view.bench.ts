// Times the first views in a cluster that bench/Dashboard has filled, and writes the milliseconds for it.
import { writeFileSync } from "node:fs";
import { test } from "@playwright/test";
import { startDashboard } from "./orch";
import { shown } from "./timing";

const { RESULTS = "", PODS = "", ROUNDS = "" } = process.env;

/** Each is true when the view has all its data. */
const views = {
  overview: `document.querySelector("main")?.textContent.includes("/ ${Number(PODS).toLocaleString("en")} healthy")
    && !document.querySelector("[aria-busy=true], [aria-label=Problems] .loading")`,
  nodes: `document.querySelectorAll(".tile").length === ${PODS}`,
};

test("first views", async ({ browser }) => {
  const times = { launch: [] as number[], open: [] as number[], map: [] as number[] };
  for (let round = 0; round < Number(ROUNDS); round++) {
    const [first, second] = [await browser.newPage(), await browser.newPage()]; // each with an empty cache
    let start = performance.now();
    const dashboard = await startDashboard();
    try {
      await first.goto(dashboard.link, { waitUntil: "commit" });
      await shown(first, views.overview);
      times.launch.push(performance.now() - start);
      await first.close();

      start = performance.now();
      await second.goto(dashboard.link, { waitUntil: "commit" });
      await shown(second, views.overview);
      times.open.push(performance.now() - start);

      start = performance.now();
      await second.goto(`${dashboard.origin}/#/nodes`);
      await shown(second, views.nodes);
      times.map.push(performance.now() - start);
      await second.screenshot({ path: test.info().outputPath("nodes.png") });
      await second.close();
    } finally {
      await dashboard.stop();
    }
  }
  writeFileSync(RESULTS, JSON.stringify(times));
});
