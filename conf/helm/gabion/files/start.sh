#!/bin/sh
# Starts the node of a pod. A node with empty drives joins through any node that is ready. If there is none, the first pod
# creates the cluster, unless the marker, a ConfigMap, says that it exists.
set -eu
trap 'exit 0' TERM

may_create() { [ "${POD_NAME##*-}" = 0 ] && [ "$CREATE_CLUSTER" = true ]; }
has_node() {
  for drive in $DRIVES; do [ ! -e "$drive/membership" ] || return 0; done
  return 1
}
marker() {
  printf 'Authorization: Bearer %s\n' "$(cat "$ACCOUNT/token")" |
    curl -fsS --max-time 10 --noproxy '*' --cacert "$ACCOUNT/ca.crt" -H @- "$@" "$MARKER_URL"
}
set_marker() {
  marker -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' -d '{"data":{"cluster":"cluster-exists"}}'
}

for drive in $DRIVES; do mkdir -p "$drive"; done
if may_create; then
  while kill -0 $$ 2>/dev/null && ! { has_node && set_marker; }; do sleep 1; done &
fi
# shellcheck disable=SC2086 # the paths have no spaces
! has_node || exec gabion serve --cluster-create no $DRIVES
until GABION_CLUSTER_TOKEN=$(gabion admin --endpoint "$PEERS_ADMIN" cluster token); do
  if may_create && known=$(marker); then
    # shellcheck disable=SC2086
    case $known in
      *'"cluster-exists"'*) echo "The volumes are empty, but the cluster exists: check that the disks are mounted" >&2 ;;
      *) exec gabion serve $DRIVES ;;
    esac
  fi
  sleep 2
done
export GABION_CLUSTER_TOKEN
# shellcheck disable=SC2086
exec gabion serve --join "$PEERS_CLUSTER" $DRIVES
