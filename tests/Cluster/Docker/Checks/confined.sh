# engines: node
# Pod Security keeps a project off the node's files, and its users from acting as root.
mkdir data
echo seed >data/rows
echo 'services: {app: {image: "bb:1", user: app, volumes: [./data:/data]}}' >compose.yaml
quiet "$ORCH" create namespace "$PROJECT"
quiet "$ORCH" label namespace "$PROJECT" pod-security.kubernetes.io/enforce=baseline
says 'may not be mounted' up
inside app "echo row >>/data/rows; ln -s $PWD/data /tmp/out"
prints 'seed row' inside app 'echo $(cat /data/rows)'
fails 'does not exist' compose cp app:/tmp/out/rows copy
fails "can't write" compose cp compose.yaml app:/tmp/out/rows
fails 'file system of the kernel' compose cp app:/proc/1/status copy
prints seed cat data/rows

quiet "$ORCH" label --overwrite namespace "$PROJECT" pod-security.kubernetes.io/enforce=restricted
fails PodSecurity compose exec -u root app id
fails PodSecurity compose cp compose.yaml app:/
