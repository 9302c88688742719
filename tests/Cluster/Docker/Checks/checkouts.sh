# engines: remote
# From another machine, a service's writes win until --overwrite, in every checkout.
mkdir -p data/sub
for name in both edited gone sub/inner; do echo seed >data/$name; done
echo 'services: {app: {image: "bb:1", user: app, volumes: ["./data${PART:-}:/data"]}}' >compose.yaml
has() { prints "$1" inside app 'echo $(cat /data/both /data/edited /data/gone /data/sub/inner)'; }
PART=/sub up
inside app 'echo inner >/data/inner'
up
inside app 'echo service >/data/both'
echo local | tee data/both >data/edited
rm data/gone
says 'data/both changed both here and in the cluster' up
has 'service local seed inner'

mkdir -p "../elsewhere/$PROJECT"
cp compose.yaml "../elsewhere/$PROJECT"
(cd "../elsewhere/$PROJECT" && up --overwrite --force-recreate)
has 'service local seed inner'
up --overwrite
has 'local local inner'
