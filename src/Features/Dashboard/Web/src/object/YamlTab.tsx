import { EyeOff, Pencil } from "lucide-preact";
import { useState } from "preact/hooks";
import { useCall } from "../api/hooks";
import type { Ref } from "../api/types";
import { Editor } from "../components/Lazy";
import { propose } from "../components/PlanDialog";
import { Pending } from "../components/States";
import { useParameter } from "../route";

function Editing({ target, onDone }: { target: Ref; onDone(): void }) {
  const { data, failure } = useCall("edit", target);
  const [draft, setDraft] = useState<string>();
  const text = draft ?? data?.text ?? "";
  return (
    <section class="card fill">
      <div class="toolbar">
        <span class="muted">Only the fields that you change are written.</span>
        <button type="button" class="end" onClick={onDone}>
          Discard
        </button>
        <button
          type="button"
          class="primary"
          disabled={!data || text === data.text}
          onClick={() => data && propose({ ...target, action: "edit", opened: data.opened, text }, onDone)}
        >
          Review plan
        </button>
      </div>
      {data ? <Editor text={text} onInput={setDraft} /> : <Pending failure={failure} />}
    </section>
  );
}

export function YamlTab({ target, yaml }: { target: Ref; yaml: string }) {
  const [edit, setEdit] = useParameter("edit");
  if (edit) return <Editing target={target} onDone={() => setEdit("")} />;
  return (
    <section class="card fill">
      <div class="toolbar">
        {target.kind === "Secret" ? (
          <span class="muted inline">
            <EyeOff size={15} /> The values of Secrets are never sent to the browser. Use <code>orch edit</code> to
            change them.
          </span>
        ) : (
          <>
            <span class="muted">Live. Ctrl+F searches.</span>
            <button type="button" class="end" onClick={() => setEdit("true")}>
              <Pencil size={14} /> Edit
            </button>
          </>
        )}
      </div>
      <Editor text={yaml} />
    </section>
  );
}
