// What is around every view: the sidebar, the top bar and the state of the connection.
import { Monitor, Moon, Search, Sun, Unplug, UserRound } from "lucide-preact";
import { useList, useNamespace } from "../api/hooks";
import { connection } from "../api/socket";
import type { Message } from "../api/types";
import { compareText } from "../format";
import { RangeControl } from "../history/RangeControl";
import { destinationOf, hasTimeRange, sections } from "../navigation";
import { link, setQuery, useRoute } from "../route";
import { useStore } from "../store";
import { applyTheme, theme, themes } from "../theme";

type Cluster = Message<"cluster"> | undefined;

export function Sidebar({ server, cluster }: { server?: string; cluster: Cluster }) {
  const current = destinationOf(useRoute().path);
  const isLive = useStore(connection) === "open" && cluster?.leader;
  return (
    <aside class="sidebar">
      <a class="brand" href={link([])}>
        <span class="logo" />
        <span>Orchestrator</span>
      </a>
      <nav aria-label="Main">
        {Object.entries(sections).map(([section, members]) => (
          <div key={section}>
            <h2>{section}</h2>
            {members.map((each) => (
              <a
                key={each.title}
                href={link(each.path)}
                title={`${each.title} (g ${each.key})`}
                aria-current={each === current ? "page" : undefined}
              >
                <each.icon size={17} />
                <span>{each.title}</span>
              </a>
            ))}
          </div>
        ))}
      </nav>
      <footer>
        <span class="inline">
          <span class={`dot ${isLive ? "ok" : "warning"}`} /> {server}
        </span>
        <span>
          {isLive && `Leader ${cluster.leader} · v${cluster.version} · `}
          <a href="/licenses.txt">Licenses</a>
        </span>
      </footer>
    </aside>
  );
}

function NamespaceSelect() {
  const selected = useNamespace();
  const list = useList("Namespace", "");
  const choose = (event: { currentTarget: { value: string } }) => setQuery({ ns: event.currentTarget.value.trim() });
  if (list.failure?.code === "forbidden")
    return (
      <input
        aria-label="Namespace"
        placeholder="All namespaces"
        defaultValue={selected}
        key={selected}
        onChange={choose}
      />
    );
  const names = [...new Set([selected, ...list.rows.map((row) => row.name)])].filter(Boolean).sort(compareText);
  return (
    <select aria-label="Namespace" value={selected} onChange={choose}>
      <option value="">All namespaces</option>
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

const themeIcons = { system: Monitor, light: Sun, dark: Moon };

export function TopBar({ user, onSearch }: { user: string | null; onSearch(): void }) {
  const chosen = useStore(theme);
  const { path } = useRoute();
  return (
    <header class="topbar">
      <NamespaceSelect />
      <button type="button" class="search" onClick={onSearch}>
        <Search size={15} /> Search <kbd>Ctrl K</kbd>
      </button>
      {hasTimeRange(path) && <RangeControl />}
      <fieldset class="segments end" aria-label="Theme">
        {themes.map((each) => {
          const Icon = themeIcons[each];
          const label = `Use the ${each} theme`;
          return (
            <button
              key={each}
              type="button"
              title={label}
              aria-label={label}
              aria-pressed={each === chosen}
              onClick={() => applyTheme(each)}
            >
              <Icon size={15} />
            </button>
          );
        })}
      </fieldset>
      <span class="user" title="The dashboard acts with the rights of this user">
        <UserRound size={15} /> {user ?? "token"}
      </span>
    </header>
  );
}

function trouble(state: typeof connection.value, cluster: Cluster): string | undefined {
  if (state === "closed") return "Disconnected from orch dashboard. Is it still running? What you see may be outdated.";
  if (cluster?.error?.code === "forbidden") return `The cluster rejects your credentials: ${cluster.error.message}`;
  if (cluster?.error)
    return `Disconnected from the cluster, so what you see may be outdated. Retrying after: ${cluster.error.message}`;
  return cluster?.leader === ""
    ? "The cluster has no leader. Changes fail until a quorum of servers is back."
    : undefined;
}

export function ConnectionBanner({ cluster }: { cluster: Cluster }) {
  const text = trouble(useStore(connection), cluster);
  return text ? (
    <div class="banner" role="alert">
      <Unplug size={16} /> {text}
    </div>
  ) : null;
}
