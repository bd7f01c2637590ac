#!/bin/sh
# Starts the node of a pod. A node with empty drives joins through any node that is ready. If there is none, the first pod
# creates the cluster, unless the marker, a ConfigMap, says that it exists.
set -eu
server=''
trap 'stop_server; exit 0' TERM

stop_server() { [ -z "$server" ] || { kill "$server"; wait "$server"; }; }
start_server() {
  # shellcheck disable=SC2086 # the paths have no spaces
  gabion serve "$@" $DRIVES &
  server=$!
}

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

# On loopback, and only until the cluster exists. The process that stays never creates one.
create_cluster() {
  start_server --admin-listen "127.0.0.1:${GABION_ADMIN_LISTEN##*:}" --shutdown-delay 0
  until curl -fsk --noproxy '*' "${PEERS_ADMIN%%:*}://127.0.0.1:${GABION_ADMIN_LISTEN##*:}/health/ready" >/dev/null; do
    kill -0 "$server" || wait "$server"
    sleep 1
  done
  stop_server
  server=''
}

# The certificate need not name the Service. The token pins the cluster's own CA.
ask_for_token() {
  case $PEERS_ADMIN in https:*) set -- --insecure ;; esac
  GABION_CLUSTER_TOKEN=$(gabion admin --endpoint "$PEERS_ADMIN" "$@" cluster token) && export GABION_CLUSTER_TOKEN
}

if may_create; then
  until has_node && set_marker; do sleep 1; done &
fi
for drive in $DRIVES; do mkdir -p "$drive"; done
until has_node || ask_for_token; do
  if may_create && known=$(marker); then
    case $known in
      *'"cluster-exists"'*) echo "The volumes are empty, but the cluster exists: check that the drives are mounted" >&2 ;;
      *) create_cluster; continue ;;
    esac
  fi
  sleep 2
done
if has_node; then start_server --cluster-create no; else start_server --join "$PEERS_CLUSTER"; fi

status=0
wait "$server" || status=$?
# The node was removed, and the StatefulSet has grown again. The pod's next start joins as a new one.
if [ "$status" = 77 ]; then
  for drive in $DRIVES; do mv -v "$drive" "$drive.removed.$(date +%s)"; done
fi
exit "$status"
