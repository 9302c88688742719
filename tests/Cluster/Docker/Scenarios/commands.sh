# engines: node
cat >compose.yaml <<'END'
services:
  app:
    image: bb:1
    command: sh -c 'trap "echo hup >/hup" HUP; trap exit TERM; seq 3; while true; do sleep 3600 & wait; done'
    environment: {A: file}
    ports: ["18080:80"]
    volumes: [data:/data]
    depends_on: [worker]
  worker: {image: "bb:1"}
volumes: {data: {}}
END
running() { compose ps --services --status running | sort | xargs echo running:; }
echo input | compose run --rm -T -e A='$x' -u app -w /tmp app sh -c 'cat; echo $A $(id -u) $PWD; echo hidden >&2; exit 7' || echo "run: $?"
running
compose run --rm --no-deps --entrypoint echo app -n -p @x --help
up
eventually prints 3 compose logs -n 1 --no-log-prefix app
echo input | compose exec -T -e B=b -u app -w /bin app sh -c 'cat; echo $A $B $(id) $PWD $HOME; exit 5' || echo "exec: $?"
status compose exec app no-such-program
status compose exec nothing true
compose exec -d app sh -c 'echo detached >/detached; sleep 3600'
eventually inside app 'cat /detached'
compose port app 80 | sed 's/.*://'
status compose port app 81
compose top worker | grep -c 'sleep 3600'
compose ls -q --filter "name=$PROJECT"
quiet compose kill -s HUP app
eventually inside app 'cat /hup'

mkdir -p tree/sub
echo one >tree/sub/file
chmod 751 tree/sub/file
chown 7:8 tree/sub/file
ln -s /etc/passwd tree/link
quiet compose cp tree app:/new
quiet compose cp tree app:/new
status compose cp app:/missing .
status compose cp tree app:/missing/below
quiet compose kill app
running
status compose exec app true
quiet compose cp tree/. app:/data
quiet compose cp app:/new back
find back -printf '%p %y %m %l\n' | sort
quiet compose start app
inside app 'cat /hup /data/sub/file; stat -c "%u %a" /data/sub/file'

quiet compose scale worker=2
compose ps -q worker | wc -l
status compose exec --index 2 worker true
quiet compose stop -t 1 app
quiet compose rm -fv
compose ps -a --services
up
inside app 'ls /data /hup 2>/dev/null || true'
compose ps -q worker | wc -l
echo 'services: {test: {image: "bb:1", command: sh -c "exit 4"}}' >compose.override.yaml
status compose up --exit-code-from test test
