#!/bin/sh
# Starts the node of a pod. A node with empty drives joins through any node that is ready; if there is none, the first pod
# creates the cluster.
set -eu
trap 'exit 0' TERM

for drive in $DRIVES; do mkdir -p "$drive"; done
for drive in $DRIVES; do
  # shellcheck disable=SC2086 # the paths have no spaces
  [ ! -e "$drive/membership" ] || exec gabion serve --cluster-create no $DRIVES
done
until GABION_CLUSTER_TOKEN=$(gabion admin --endpoint "$PEERS_ADMIN" cluster token); do
  if [ "${POD_NAME##*-}" = 0 ] && [ "$CREATE_CLUSTER" = true ]; then
    # shellcheck disable=SC2086
    exec gabion serve $DRIVES
  fi
  sleep 2
done
export GABION_CLUSTER_TOKEN
# shellcheck disable=SC2086
exec gabion serve --join "$PEERS_CLUSTER" $DRIVES
