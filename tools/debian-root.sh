#!/usr/bin/env bash
# Functions that make a minimal Debian in a folder, and run scripts in it. They need root.

debian_mirror() {  # LABEL
  # shellcheck disable=SC2016 # the variables are apt's
  apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' "Label: $1" | sed -n 1p
}

# From this machine's mirror. A derivative that has none of Debian gets debootstrap's default.
bootstrap() {  # 12|13 ROOT
  local mirror security suite=bookworm
  [ "$1" = 12 ] || suite=trixie
  mirror=$(debian_mirror Debian)
  unshare --mount debootstrap --force-check-gpg --variant=minbase "$suite" "$2" ${mirror:+"$mirror"} || return
  read -r _ mirror _ <"$2/etc/apt/sources.list"
  security=$(debian_mirror Debian-Security)
  echo "deb ${security:-${mirror%/}-security} $suite-security main" >>"$2/etc/apt/sources.list"
  # What apt needs to reach the mirror from this machine, such as a proxy.
  apt-config dump Acquire | grep -iE '::(Proxy|Check-Date|Check-Valid-Until)\b' >"$2/etc/apt/apt.conf.d/90host" || true
  cp /etc/hosts "$2/etc/hosts"
}

# Runs a script in a root. Its own mount and PID namespaces end whatever it mounts or starts. /dev has no loop devices, as in a
# container. With NETWORK=private it has only a loopback interface of its own. With AS=USER the script runs as that user.
# The variable ccache names a compiler cache of the host.
inside() {  # ROOT SCRIPT
  local namespaces=(--mount --pid --fork --kill-child)
  [ "${NETWORK:-}" != private ] || namespaces+=(--net)
  # npm trusts the same certificate authorities as on this machine, which may reach its registry through a proxy.
  [ -z "${NODE_EXTRA_CA_CERTS:-}" ] || cp "$NODE_EXTRA_CA_CERTS" "$1/etc/host-ca.pem"
  # shellcheck disable=SC2016 # the inner shell expands them
  unshare "${namespaces[@]}" bash -euc '
    [ "$4" != private ] || ip link set lo up
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mkdir -p "$1/dev/shm" "$1/dev/pts" "$1/var/cache/ccache"
    mount -t tmpfs tmpfs "$1/dev/shm"
    mount -t devpts -o newinstance,ptmxmode=0666 devpts "$1/dev/pts"
    [ -z "$3" ] || mount --bind "$3" "$1/var/cache/ccache"
    home=/root; [ "$5" = root ] || home=/home/$5
    exec chroot --userspec="$5:$5" "$1" env -i HOME="$home" LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \
      CCACHE_DIR=/var/cache/ccache ${http_proxy:+"http_proxy=$http_proxy"} \
      ${NODE_EXTRA_CA_CERTS:+NODE_EXTRA_CA_CERTS=/etc/host-ca.pem} bash -euo pipefail -c "$2"' \
    inside "$1" "$2" "${ccache:-}" "${NETWORK:-}" "${AS:-root}"
}
