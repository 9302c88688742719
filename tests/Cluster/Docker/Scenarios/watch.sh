# engines: remote
mkdir -p src/skipped site settings
echo old >src/old
echo 1 >version
printf 'FROM bb:1\nCOPY version /\n' >Dockerfile
echo 1 >site/page
cat >compose.yaml <<'END'
services:
  app:
    build: .
    command: sh -c 'cp /settings/file /loaded; exec /idle'
    volumes: [./site:/site]
    develop:
      watch:
        - {path: src, action: sync, target: /srv/app, ignore: [skipped/]}
        - {path: settings, action: sync+restart, target: /settings}
        - {path: version, action: rebuild}
END
if [ "$ENGINE" = docker ]; then "$DOCKER_COMPOSE" watch >../watch.log 2>&1 & else "$ORCH" compose watch >../watch.log 2>&1 & fi
watcher=$!
trap 'kill -9 $watcher; cat ../watch.log >&2; clean_up' EXIT
eventually grep 'Watch enabled' ../watch.log
echo no >src/skipped/file
echo new >src/new
echo 2 >site/page
eventually prints 'new 2' inside app 'echo $(cat /srv/app/new /site/page)'
inside app 'find /srv -type f'
rm src/new
eventually inside app 'test ! -e /srv/app/new'
echo changed >settings/file
eventually prints changed inside app 'cat /loaded'
echo 2 >version
eventually prints 2 inside app 'cat /version'
