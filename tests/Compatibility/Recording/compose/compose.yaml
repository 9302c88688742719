# One mount of each sort that becomes a claim: named, anonymous, and a directory that the project lacks.
name: shop
services:
  db:
    image: hello:1
    stop_grace_period: 1s
    volumes: [named:/named, /anonymous, ./data:/bound]
  web:
    image: hello:1
    stop_grace_period: 1s
    depends_on: [db]
    ports: ["8000:8080"]
    volumes: [./site.conf:/etc/site.conf:ro]
volumes:
  named:
