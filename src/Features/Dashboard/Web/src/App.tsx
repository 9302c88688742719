import { Bug, KeyRound, SearchX } from "lucide-preact";
import { useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { defaultNamespace, useCall } from "./api/hooks";
import { connection } from "./api/socket";
import { ConnectionBanner, Sidebar, TopBar } from "./components/Frame";
import { Palette } from "./components/Palette";
import { PlanDialog } from "./components/PlanDialog";
import { Empty, Pending } from "./components/States";
import { Toasts } from "./components/Toasts";
import { listenForShortcuts } from "./keyboard";
import { ObjectPage } from "./object/ObjectPage";
import { refOfPath, useRoute } from "./route";
import { useStore } from "./store";
import { EventsPage, TimelinePage } from "./views/Activity";
import { KindPage, Kinds, Pods } from "./views/Kinds";
import { Nodes } from "./views/Nodes";
import { Overview } from "./views/Overview";
import { Risks } from "./views/Risks";
import { Routes } from "./views/Routes";
import { Volumes } from "./views/Volumes";
import { Workloads } from "./views/Workloads";

const views = new Map([
  ["", Overview],
  ["nodes", Nodes],
  ["risks", Risks],
  ["timeline", TimelinePage],
  ["events", EventsPage],
  ["workloads", Workloads],
  ["routes", Routes],
  ["volumes", Volumes],
  ["kinds", Kinds],
  ["kinds/Pod", Pods],
]);

function View({ path }: { path: string[] }) {
  const [error] = useErrorBoundary(reportError);
  const Fixed = views.get(path.join("/"));
  if (error) return <Empty title="This view has failed" icon={Bug} tone="error">{`${error}`}</Empty>;
  if (Fixed) return <Fixed />;
  if (path[0] === "kinds" && path[1]) return <KindPage kind={path[1]} />;
  if (path[0] === "object" && path[3]) return <ObjectPage target={refOfPath(path)} tab={path[4]} />;
  return <Empty title="There is no such page" icon={SearchX} />;
}

export function App() {
  const { path } = useRoute();
  const session = useCall("session", {});
  const cluster = useCall("cluster", {}).data;
  const [isSearching, setSearching] = useState(false);
  const main = useRef<HTMLElement>(null);
  const page = path.slice(0, 4).join("/"); // the tabs of an object are one page
  useLayoutEffect(() => listenForShortcuts(() => setSearching(true)), []);

  // biome-ignore lint/correctness/useExhaustiveDependencies: each new page gets the focus, as after a page load
  useLayoutEffect(() => {
    main.current?.focus();
    main.current?.scrollTo(0, 0);
  }, [page]);

  if (useStore(connection) === "unauthorized")
    return (
      <Empty title="This link is not valid" icon={KeyRound} tone="warning alone">
        Each run of <code>orch dashboard</code> has a new token. Open the link that it printed.
      </Empty>
    );
  if (session.data && defaultNamespace.value !== session.data.namespace)
    defaultNamespace.value = session.data.namespace;
  return (
    <div class="app">
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <Sidebar server={session.data?.server} cluster={cluster} />
      <div class="body">
        {session.data && <TopBar user={session.data.user} onSearch={() => setSearching(true)} />}
        <ConnectionBanner cluster={cluster} />
        <main ref={main} tabIndex={-1}>
          {session.data ? <View key={page} path={path} /> : <Pending failure={session.failure} />}
        </main>
      </div>
      {isSearching && <Palette onClose={() => setSearching(false)} />}
      <PlanDialog />
      <Toasts />
    </div>
  );
}
