# engines: node
# A rollback undoes `down -v`, and another project of the namespace shares a volume by its name.
echo '{services: {app: {image: "bb:1", volumes: ["data:/data", /anonymous]}}, volumes: {data: {name: team}}}' >compose.yaml
echo '{services: {reader: {image: "bb:1", volumes: ["other:/data"]}}, volumes: {other: {name: team}}}' >other.yaml
trashed() { "$ORCH" volume list -n "$PROJECT" | grep -c Trash; }
up
inside app 'echo row | tee /data/rows /anonymous/rows'
prints row compose -f other.yaml -p other -n "$PROJECT" run --rm reader cat /data/rows
revision=$("$ORCH" get deployment app -n "$PROJECT" -o 'jsonpath={.metadata.resourceVersion}')
compose down -v
eventually prints 2 trashed
"$ORCH" rollback -n "$PROJECT" --to "$revision"
up
prints 'row row' inside app 'cat /data/rows /anonymous/rows | xargs'
eventually prints 0 trashed
compose down -v
eventually prints 2 trashed
