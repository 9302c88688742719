# engines: node
echo 'FROM_FILE=file' >vars.env
cat >compose.yaml <<'END'
services:
  app:
    image: bb:1
    env_file: vars.env
    command: sh -c 'echo $$FROM_FILE; exec /idle'
END
up
eventually prints file compose logs --no-log-prefix app
compose logs --no-log-prefix app
