# engines: node
cat >compose.yaml <<'END'
services:
  client:
    image: bb:1
    networks: [default, edge]
    extra_hosts: ["host.docker.internal:host-gateway"]
    links: ["my_db:linked"]
  my_db:
    image: bb:1
    init: true
    command: sh -c 'echo db >/tmp/who; exec httpd -f -h /tmp'
    networks: {default: {aliases: [db.example]}}
    ports: ["18470:80"]
networks: {edge: {name: names-edge}}
END
cat >other.yaml <<'END'
name: names-other
x-server: &server
  image: bb:1
  init: true
  command: sh -c 'echo other >/tmp/who; exec httpd -f -h /tmp'
services:
  wiki: {<<: *server, container_name: team-wiki, networks: [edge]}
  guest: {<<: *server, networks: [theirs]}
  hidden: *server
networks:
  edge: {name: names-edge, external: true}
  theirs: {name: names_default, external: true}
END
other() { compose -f other.yaml "$@"; }
trap 'quiet other down -v; clean_up' EXIT
up
quiet other up -d
# By the C library, and without a search domain at Docker's address, as nginx does.
resolves() { inside client "nslookup -type=a $1. 127.0.0.11" | grep '^Name:'; }
for name in my_db MY_DB db.example linked names-my_db-1 my_db.names_default "$(inside my_db hostname)"; do
  eventually prints db inside client "wget -qO- $name/who"
  eventually resolves "$name"
done
for name in wiki team-wiki guest names-other-guest-1; do
  eventually prints other inside client "wget -qO- $name/who"
  eventually resolves "$name"
done
eventually prints db other exec -T guest wget -qO- my_db/who
eventually prints db inside client 'wget -qO- host.docker.internal:18470/who'
status resolves hidden
status resolves names-my_db-2
status other exec -T wiki nslookup -type=a my_db. 127.0.0.11
status inside my_db 'nslookup -type=a team-wiki. 127.0.0.11'
