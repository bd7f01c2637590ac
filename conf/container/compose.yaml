# One node with one drive, on this machine's loopback address. From the root of a clone:
#
#   docker compose -f conf/container/compose.yaml up -d
#   docker compose -f conf/container/compose.yaml exec gabion gabion admin status
#
# See docs/guide/containers.md.
name: gabion

services:
  gabion:
    image: gabion
    build:
      context: ../..
      dockerfile: conf/container/Containerfile
    ports:
      - 127.0.0.1:9000:9000
      - 127.0.0.1:9001:9001
    volumes:
      - data:/data
      - state:/state  # what the node must know without its drive
    healthcheck:
      test: [CMD, gabion-ready]
      interval: 10s
      start_period: 1m
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 524288
      core: 0
    stop_grace_period: 2m
    restart: unless-stopped

volumes:
  data:
  state:
