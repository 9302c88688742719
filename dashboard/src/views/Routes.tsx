import { Lock } from "lucide-preact";
import { idOf, together, useList, useNamespace, useNow } from "../api/hooks";
import type { SecretRow, SliceRow } from "../api/types";
import { KindTable, nameColumn, namespaceColumn } from "../components/KindTable";
import { Card, Filter, Page } from "../components/Layout";
import { Badge, ObjectLink } from "../components/Status";
import { Table } from "../components/Table";
import { duration, groupBy, sum } from "../format";
import { objectLink } from "../route";

const soonMilliseconds = 14 * 86_400_000;

function Expiry({ certificate }: { certificate: SecretRow["certificate"] }) {
  const now = useNow();
  if (!certificate) return <Badge health="error">Invalid certificate</Badge>;
  const left = certificate.expires - now;
  return (
    <span title={new Date(certificate.expires).toString()}>
      <Badge health={left < 0 ? "error" : left < soonMilliseconds ? "warning" : "ok"}>
        {left < 0 ? `Expired ${duration(-left)} ago` : `In ${duration(left)}`}
      </Badge>
    </span>
  );
}

/** A pod with both address families is in a slice of each. */
const readyIn = (slices: SliceRow[] = []) =>
  Math.max(0, ...[...groupBy(slices, (slice) => slice.family).values()].map((same) => sum(same, (each) => each.ready)));

function RouteTable({ namespace }: { namespace: string }) {
  const lists = { Ingress: useList("Ingress", namespace), HTTPRoute: useList("HTTPRoute", namespace) };
  const slices = useList("EndpointSlice", namespace);
  const byService = groupBy(slices.rows, (slice) => `${slice.namespace}/${slice.service}`);
  const rows = Object.entries(lists).flatMap(([kind, list]) =>
    list.rows.flatMap((source) =>
      source.routes.map((route, index) => ({
        ...route,
        key: `${kind}/${idOf(source)}/${index}`,
        source: { ...source, kind },
        isKnown: !slices.isLoading && !slices.failure && (!namespace || route.namespace === namespace),
        ready: readyIn(byService.get(`${route.namespace}/${route.service}`)),
      })),
    ),
  );
  return (
    <Table
      list={together(Object.values(lists), rows)}
      keyOf={(route) => route.key}
      pageSize={20}
      empty={["No routes", "An Ingress or an HTTPRoute brings requests from outside to a Service."]}
      columns={[
        {
          title: "Route",
          value: (route) => route.host + route.path,
          render: (route) => (
            <a class="object-link" href={objectLink(route.source)}>
              {route.host}
              <span class="kind">{route.path}</span>
            </a>
          ),
        },
        !namespace && namespaceColumn,
        {
          title: "Service",
          value: (route) => route.service ?? "",
          render: ({ service, namespace, port }) =>
            service && (
              <>
                <ObjectLink to={{ kind: "Service", namespace, name: service }} />
                <span class="muted">:{port}</span>
              </>
            ),
        },
        {
          title: "Status",
          value: (route) => (route.source.health === "error" ? -1 : route.ready),
          render({ source, service, isKnown, ready }) {
            if (source.health === "error") return <Badge health="error">Not served</Badge>;
            if (!service || !isKnown) return <span class="muted">–</span>;
            return <Badge health={ready > 0 ? "ok" : "error"}>{ready > 0 ? `${ready} ready` : "No endpoints"}</Badge>;
          },
        },
        {
          title: "TLS",
          value: (route) => route.tls ?? "",
          render: ({ tls, namespace }) =>
            tls ? (
              <span class="inline">
                <Lock size={13} /> <ObjectLink to={{ kind: "Secret", namespace, name: tls }} />
              </span>
            ) : (
              <span class="muted">–</span>
            ),
        },
        { title: "Defined by", value: (route) => `${route.source.kind} ${route.source.name}`, class: "muted" },
      ]}
    />
  );
}

export function Routes() {
  const namespace = useNamespace();
  return (
    <Page title="Routes" actions={<Filter />}>
      <Card title="Hosts and paths">
        <RouteTable namespace={namespace} />
      </Card>
      <Card title="Certificates">
        <Table
          list={useList("Secret", namespace, "type=kubernetes.io/tls")}
          keyOf={idOf}
          sortBy="Expires"
          pageSize={20}
          empty={["No certificates", "Add one with orch create secret tls, or get them from a ClusterIssuer."]}
          columns={[
            nameColumn(() => "Secret"),
            !namespace && namespaceColumn,
            { title: "Hosts", value: (row) => row.certificate?.names.join(", ") ?? "", class: "prose" },
            { title: "Issuer", value: (row) => row.certificate?.issuer ?? "" },
            {
              title: "Expires",
              value: (row) => row.certificate?.expires ?? 0,
              render: (row) => <Expiry certificate={row.certificate} />,
            },
          ]}
        />
      </Card>
      <Card title="Services">
        <KindTable kind="Service" list={useList("Service", namespace)} showNamespace={!namespace} pageSize={20} />
      </Card>
    </Page>
  );
}
