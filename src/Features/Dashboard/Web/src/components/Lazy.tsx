import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Loaded } from "../api/hooks";
import { Pending } from "./States";

/** Loads a component when it is first shown: the large libraries are not needed for the first view. */
function lazy<P extends object>(load: () => Promise<FunctionComponent<P>>): FunctionComponent<P> {
  let loaded: FunctionComponent<P> | undefined;
  return function Lazy(props: P) {
    const [{ data: Component, failure }, setState] = useState<Loaded<FunctionComponent<P>>>({ data: loaded });
    useEffect(() => {
      load().then(
        (data) => {
          loaded = data;
          setState({ data });
        },
        (error: unknown) => setState({ failure: { code: "unavailable", message: `${error}. Reload the page.` } }),
      );
    }, []);
    return Component ? <Component {...props} /> : <Pending failure={failure} />;
  };
}

export const Editor = lazy(async () => (await import("../widgets/Editor")).Editor);
export const Plot = lazy(async () => (await import("../widgets/Plot")).Plot);
export const Terminal = lazy(async () => (await import("../widgets/Terminal")).Terminal);
