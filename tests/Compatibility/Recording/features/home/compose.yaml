# Deployed on the node, so the project's state names its directory. Most of these settings become annotations.
name: home
services:
  app:
    image: hello:1
    restart: on-failure:3
    volumes: [./data:/data]
    tmpfs: ["/scratch:noexec,mode=700"]
    ulimits: {nofile: {soft: 1024, hard: 2048}}
    pids_limit: 100
    devices: ["/dev/zero:/dev/dongle:r"]
    dns: [10.88.0.53]
    extra_hosts: ["gateway.example:host-gateway"]
    networks: [shared]
    labels:
      traefik.http.routers.app.rule: Host(`app.example`)
      traefik.http.services.app.loadbalancer.server.port: "8080"
  sidecar:
    image: hello:1
    entrypoint: [/bin/sleep, "86400"]
    network_mode: service:app
  stopped:
    image: hello:1
    stop_grace_period: 1s
networks:
  shared: {name: shared}
