#!/bin/busybox sh
# shellcheck shell=dash
# The first process of kernel.py's machine. It uploads /red.*, and prints each name with its thumbnail's status, type and bytes.
set -eu
[ $$ = 1 ]
trap 'cat /log; poweroff -f' EXIT
export PATH=/usr/bin:/bin GABION_ROOT_ACCESS_KEY=GABIONTESTROOT GABION_ROOT_SECRET_KEY=test-secret-0123456789abcdefghijkl
server=http://127.0.0.1:9000

signed() {
  curl -sS --aws-sigv4 aws:amz:us-east-1:s3 --user "$GABION_ROOT_ACCESS_KEY:$GABION_ROOT_SECRET_KEY" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"
}

busybox mkdir -p /proc /dev /tmp /drive
busybox mount -t proc proc /proc  # from here on the shell finds the commands of busybox
mount -t devtmpfs dev /dev
mount -t tmpfs drive /drive
ip link set lo up
gabion serve --listen 127.0.0.1:9000 --log-level debug /drive >/log 2>&1 &
until curl -sf http://127.0.0.1:9001/health/ready; do
  kill -0 $!
  sleep 1
done
signed --json '{"name": "photos"}' "$server/_disk/v1/disks"
echo
for name in red.*; do
  signed -T "$name" "$server/photos/$name"
  answer=$(signed -o /thumbnail -w '%{http_code} %{content_type}' "$server/_disk/v1/photos/thumbnail?path=$name")
  echo "$name $answer $(base64 -w 0 /thumbnail)"
done
