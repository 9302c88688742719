# Deployed twice and as a preview. The greeting in settings.env differs between the two releases.
name: shop
services:
  web:
    build: .
    env_file: settings.env
    ports: ["80:8080"]
    stop_grace_period: 1s
  db:
    image: hello:1
    restart: always
    stop_grace_period: 1s
    volumes: [data:/data]
volumes:
  data:
