greeting: Hello from Helm
replicas: 2

# Made by eng/hello-image.sh. Any image with busybox will do.
image: hello:1

# Serves /site on port 8080.
command: [/bin/sh, -c, "trap exit TERM; httpd -f -p 8080 -h /site & wait"]

# Shell scripts that run as Jobs before and after each install and upgrade. If one fails, so does the release.
hooks:
  pre: echo migrating
  post: until wget -q -O - "$URL"; do sleep 1; done
