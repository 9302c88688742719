# engines: remote
# A random sequence of commands. After each, every kind of storage must hold the same rows.
mkdir data
echo seed >data/rows
cat >compose.yaml <<'END'
services:
  app:
    image: bb:1
    stop_signal: SIGKILL
    environment: [LEVEL]
    volumes: [./data:/bind, named:/named, /anonymous]
volumes: {named: {}}
END
steps=('restart' 'stop,start' 'kill,up -d' 'up -d' 'change,up -d' 'up -d --force-recreate' 'down,up -d' 'down -v,up -d'
  'rm -sf,up -d' 'stop,change,up -d' 'edit,up -d' 'stop,restart')
RANDOM=$SEED
export LEVEL=0
up
for i in $(seq "$STEPS"); do
  step=${steps[RANDOM % ${#steps[@]}]}
  echo "seed $SEED: $step"
  IFS=, read -ra commands <<<"$step"
  for command in "${commands[@]}"; do
    case $command in
      change) LEVEL=$i ;;
      edit) touch "data/$i" ;;
      *) quiet compose $command ;;
    esac
  done
  inside app "for d in /bind /named /anonymous /tmp; do echo $i >>\$d/rows; echo \$d \$(ls \$d; cat \$d/rows); done"
done
