import { SearchX } from "lucide-preact";
import { useCall, useList, useNamespace } from "../api/hooks";
import { KindTable } from "../components/KindTable";
import { Card, Filter, Page } from "../components/Layout";
import { PodTable } from "../components/PodTable";
import { Empty, Pending } from "../components/States";
import { compareText, groupBy, kindName, matcher } from "../format";
import { link, useParameter } from "../route";

export function Kinds() {
  const { data, failure } = useCall("kinds", {});
  const [filter] = useParameter("q");
  const matches = matcher(filter);
  const kinds = (data ?? [])
    .filter((kind) => matches(`${kind.kind} ${kind.group}`))
    .sort((a, b) => compareText(a.group, b.group) || compareText(a.kind, b.kind));
  return (
    <Page title="All resources" actions={<Filter />}>
      {!data && <Pending failure={failure} />}
      {data && kinds.length === 0 && <Empty title={`No kind matches “${filter}”`} icon={SearchX} />}
      <div class="kind-groups">
        {[...groupBy(kinds, (kind) => kind.group || "core")].map(([group, members]) => (
          <Card key={group} title={group}>
            <ul>
              {members.map((kind) => (
                <li key={kind.id} data-row>
                  <a href={link(["kinds", kind.id])}>{kind.kind}</a>
                </li>
              ))}
            </ul>
          </Card>
        ))}
      </div>
    </Page>
  );
}

export function Pods() {
  const namespace = useNamespace();
  return (
    <Page title="Pods" actions={<Filter />}>
      <Card>
        <PodTable list={useList("Pod", namespace)} showNamespace={!namespace} />
      </Card>
    </Page>
  );
}

export function KindPage({ kind }: { kind: string }) {
  const namespace = useNamespace();
  const list = useList(kind, namespace);
  return (
    <Page title={kindName(kind)} above={<a href={link(["kinds"])}>All resources</a>} actions={<Filter />}>
      <Card>
        <KindTable kind={kind} list={list} showNamespace={!namespace && list.rows.some((row) => row.namespace)} />
      </Card>
    </Page>
  );
}
