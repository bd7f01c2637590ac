# Three nodes with one drive each, to try a cluster on one machine. Build the image first. From the root of a clone:
#
#   export GABION_ROOT_ACCESS_KEY=admin GABION_ROOT_SECRET_KEY=YOUR_SECRET
#   docker compose -f conf/container/compose-cluster.yaml up -d
#   docker compose -f conf/container/compose-cluster.yaml exec node1 gabion admin status
#
# See docs/guide/containers.md.
name: gabion-cluster

x-node: &node
  image: gabion
  # The first node creates the cluster, once: the volume `state` remembers it. Otherwise a node with an empty drive joins.
  entrypoint:
    - /bin/sh
    - -ec
    - |
      trap 'exit 0' TERM
      name=$$(uname -n)
      export GABION_CLUSTER_LISTEN=$$name:9002
      if [ ! -e /data/membership ] && { [ "$$name" != node1 ] || [ -e /var/tmp/created ]; }; then
        until for peer in node1 node2 node3; do
          token=$$(gabion admin --endpoint "http://$$peer:9001" cluster token) && break
        done; do sleep 2; done
        touch /var/tmp/created
        export GABION_CLUSTER_JOIN=$$peer:9002 GABION_CLUSTER_TOKEN=$$token
      fi
      [ ! -e /data/membership ] || export GABION_CLUSTER_CREATE=no
      exec gabion serve
  environment:
    GABION_ROOT_ACCESS_KEY: ${GABION_ROOT_ACCESS_KEY:?choose the root credentials}
    GABION_ROOT_SECRET_KEY: ${GABION_ROOT_SECRET_KEY:?choose the root credentials}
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

services:
  node1:
    <<: *node
    hostname: node1
    ports: [127.0.0.1:9000:9000, 127.0.0.1:9001:9001]
    volumes: [data1:/data, state1:/state, state:/var/tmp]
  node2:
    <<: *node
    hostname: node2
    ports: [127.0.0.1:9010:9000, 127.0.0.1:9011:9001]
    volumes: [data2:/data, state2:/state, state:/var/tmp]
  node3:
    <<: *node
    hostname: node3
    ports: [127.0.0.1:9020:9000, 127.0.0.1:9021:9001]
    volumes: [data3:/data, state3:/state, state:/var/tmp]

volumes:
  data1:
  data2:
  data3:
  state1:
  state2:
  state3:
  state:
