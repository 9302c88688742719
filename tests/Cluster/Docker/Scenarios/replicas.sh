# engines: node
# Each replica keeps its anonymous volume, and `down --rmi` removes the built image.
printf 'FROM bb:1\nVOLUME /store\n' >Dockerfile
echo 'services: {db: {build: ., environment: [V]}}' >compose.yaml
write() { for i in "$@"; do compose exec -T --index "$i" db sh -c "echo $i\$V >>/store/rows; xargs </store/rows"; done; }
images() { if [ "$ENGINE" = docker ]; then docker images; else "$ORCH" image ls; fi | grep -c "$PROJECT-db" || true; }
export V=a
up
write 1
quiet compose scale db=2
write 1 2
V=b up --scale db=2
write 1 2
up
write 1
compose ps -q | wc -l
images
quiet compose down -v --rmi local
images
