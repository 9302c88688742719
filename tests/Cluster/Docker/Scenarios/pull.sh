# engines: node
# An image of another registry changes only with pull, and its VOLUME outlives that.
echo "{version: 0.1, storage: {inmemory: {}}, http: {addr: '127.0.0.1:5055'}}" >registry.yml
docker-registry serve registry.yml >registry.log 2>&1 &
registry=$!
trap 'kill $registry; clean_up' EXIT
publish() {
  printf 'FROM bb:1\nVOLUME /store\nENV V=%s\n' "$1" | quiet docker build -t "published:$ENGINE" -
  docker save -o image.tar "published:$ENGINE"
  eventually skopeo copy -q --insecure-policy --dest-tls-verify=false docker-archive:image.tar docker://127.0.0.1:5055/app
}
write() { up; inside app 'echo $V | tee -a /tmp/rows >>/store/rows; echo $(cat /store/rows), $(cat /tmp/rows)'; }
echo 'services: {app: {image: "127.0.0.1:5055/app${TAG:-}"}}' >compose.yaml
publish 1
write
quiet compose pull
publish 2
write
quiet compose pull
write
TAG=:missing status compose pull
TAG=:missing status compose up -d
write
