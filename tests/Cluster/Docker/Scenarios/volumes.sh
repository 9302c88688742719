# engines: node
# Anonymous volumes, the image's volumes, tmpfs, and a new image under the same tag.
mkdir image
printf 'FROM bb:1\nRUN mkdir /store && echo image >/store/rows\nVOLUME /store\nENV V=1\n' >image/Dockerfile
build_image same-tag:latest image
cat >compose.yaml <<'END'
services:
  db:
    image: same-tag:latest
    volumes: [/anonymous, named:/named]
    tmpfs: [/plain]
  backup:
    image: bb:1
    volumes_from: [db:ro]
    volumes: [{type: tmpfs, target: /long, tmpfs: {size: 8m, mode: 0750}}]
    tmpfs: [/plain, "/own:exec,mode=700,uid=1000,gid=1000"]
volumes: {named: {name: fixed-name}}
END
write() { inside db 'echo "version $V"; for d in /store /anonymous /named /plain /tmp; do echo row >>$d/rows; echo $d $(cat $d/rows); done'; }
up
inside backup 'stat -c "%n %a %u" /long /plain /own; for d in /long /plain /own; do cp /bin/busybox $d/true 2>/dev/null; $d/true 2>/dev/null; echo $?; done'
write
inside backup 'cat /store/rows /named/rows'
quiet compose restart db
write
echo 'ENV V=2' >>image/Dockerfile
build_image same-tag:latest image
up db
write
quiet compose down
up db
write
up --force-recreate -V db
write
