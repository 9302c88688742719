# engines: node remote
# What a service writes to a bind mount outlives restarts, updates and down -v.
mkdir -p data/inner jobs
echo seed >data/rows
echo old >data/edited
ln -s rows data/link
: >state.db
head -c 3000000 /dev/zero >data/large
cat >compose.yaml <<'END'
services:
  app:
    image: bb:1
    volumes: [./data:/data, ./state.db:/state.db, ./jobs:/jobs:ro, "${PWD}/photos:/photos", cache:/cache]
  reader:
    image: bb:1
    volumes: [./data/inner:/inner:ro]
volumes: {cache: {}}
END
show() { inside app 'grep -r . /data/rows /data/link /data/edited /state.db /photos /cache; cat /jobs/* 2>/dev/null; ls -A /data'; }
up
inside app 'wc -c /data/large; rm /data/large; for f in /data/rows /data/inner/a /state.db /photos/a /cache/a; do echo written >>$f; done'
inside reader 'cat /inner/a; touch /inner/b || echo read-only'
echo job >jobs/first
echo new >data/edited
up --force-recreate
show
quiet compose down -v
up
show
