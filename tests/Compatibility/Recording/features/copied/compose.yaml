# Deployed with --copy-files, so the mount becomes a claim with an index of what was copied.
name: copied
services:
  editor:
    image: hello:1
    stop_grace_period: 1s
    volumes: [./site:/site]
