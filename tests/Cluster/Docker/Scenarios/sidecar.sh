# engines: node
cat >compose.yaml <<'END'
services:
  tunnel: {image: "bb:1", init: true, command: "sh -c 'echo ${V:-1} >/tmp/v; exec httpd -f -h /tmp'"}
  app: {image: "bb:1", init: true, network_mode: "service:tunnel", command: httpd -f -p 81 -h /etc}
  client: {image: "bb:1"}
END
for V in 1 2; do
  V=$V up
  eventually prints $V inside app 'wget -qO- 127.0.0.1/v'
  eventually inside client 'wget -qO- tunnel:81/group'
  inside client 'wget -qO- tunnel:81/group'
  [ "$(inside app 'hostname; hostname -i')" = "$(inside tunnel 'hostname; hostname -i')" ]
done
