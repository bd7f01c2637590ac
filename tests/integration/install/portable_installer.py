"""The archive's install-service on systems that are not in order: it repairs or refuses, and keeps the configuration."""

import sys

from outcome import run_test, say
from roots import archive, debian, entering, output_of, root_function, unpack

CASES = r"""
    refused() { if /archive/install-service 2>/error; then false; else grep "$1" /error; fi; }

    for unit in {/etc,/usr/lib,/usr/local/lib}/systemd/{system/gabion,user/gabion-sync}.service; do
      install -D /dev/null $unit
      refused "$unit is another unit"
      rm $unit
    done

    touch /usr/local/bin/gabion
    refused 'replace /usr/local/bin/gabion'
    rm /usr/local/bin/gabion

    chmod 700 /usr/local/lib
    refused 'other users cannot run'
    chmod 755 /usr/local/lib

    mkdir /etc/gabion
    mount -t tmpfs -o size=64k tmpfs /etc/gabion
    fallocate -l 64k /etc/gabion/filler
    refused 'No space'
    rm /etc/gabion/filler

    ln -s /archive/install-service /root/link
    /root/link
    cmp /etc/gabion/gabion.toml /archive/share/conf/debian/gabion.toml
    rm /usr/local/lib/gabion/*/lib/libssl*
    /archive/install-service
    gabion --version
    gabion completion bash | cmp - /usr/local/share/bash-completion/completions/gabion
    grep -q 'object locate' /usr/local/share/man/man1/gabion-admin.1

    library=$(realpath /usr/local/lib/gabion/*/lib/librdkafka.so.1)
    before=$(stat -c %a:%u "$library")
    for damage in 'chmod 600' 'chmod 777' 'chown gabion'; do
      $damage "$library"
      /archive/install-service
      [ "$(stat -c %a:%u "$library")" = "$before" ]
    done

    mkdir -p {/etc,/usr/lib}/systemd/system/gabion.service.d
    for unit in {/etc,/usr/lib}/systemd/system/gabion.service.d/override.conf; do
      printf '[Service]\nExecStart=\nExecStart=/opt/mine/bin/gabion\\\n serve\n' >$unit
      refused "$unit:ExecStart=/opt/mine"
      sed -i s,/opt/mine,/usr/local, $unit
      /archive/install-service
    done

    # A server that is started by hand, while the service's drives are not mounted.
    serve() {  # LOGGED ARGUMENT...
      : >/log
      unshare --net gabion serve --listen 0.0.0.0:9000 --admin-listen 0.0.0.0:9001 "${@:2}" >/log 2>&1 &
      while kill -0 $! && ! grep -q '"serving"' /log; do sleep 0.5; done
      kill $! || true
      wait
      grep "$1" /log
    }
    mkdir /other /third
    serve 'created a new cluster' --config /etc/gabion/gabion.toml
    serve '"serving"' --config /etc/gabion/gabion.toml
    mount -t tmpfs tmpfs /var/lib/gabion/drive
    serve 'already has a node' --config /etc/gabion/gabion.toml
    serve 'created a new cluster' --config /etc/gabion/gabion.toml /other
    export STATE_DIRECTORY=/var/lib/gabion:/var/lib/gabion-node  # as under systemd
    serve 'already has a node' /third
    echo 'cluster.marker = "/own-marker"' >/own.toml
    mount -t tmpfs -o ro tmpfs /mnt
    serve ReadWritePaths --config /own.toml /mnt
    umount /mnt
    serve 'created a new cluster' --config /own.toml /third
    [ -s /own-marker ]
    unset STATE_DIRECTORY
    echo 'a mistake' >>/etc/gabion/gabion.toml
    serve 'already has a node' var/lib/gabion/drive/

    for file in libexec/gabion-sync share/conf/gabion.service; do
      cp /archive/$file /kept
      truncate -s -1 /archive/$file
      refused 'unpack the archive again'
      cp /kept /archive/$file
    done
    grep ExecStart=/usr/local/bin/gabion /usr/local/lib/systemd/system/gabion.service

    ln -sf /mnt/absent/gabion.toml /etc/gabion/gabion.toml
    /archive/install-service
    [ -L /etc/gabion/gabion.toml ]

    install -D /dev/null /mnt/absent/gabion.toml
    install -D /dev/null /usr/local/etc/gabion/gabion.toml
    refused 'move the files in /usr/local/etc/gabion'
"""


def body(directory):
    root, folder = directory / "root", directory / "archive"
    debian("13", root, sys.argv[1])
    root_function("inside", root, "apt-get update -qq; apt-get install -y -qq systemd-standalone-sysusers")
    unpack(archive(directory), folder)
    say(output_of(*entering(root, "0:0", folder, "/archive"), "/usr/bin/env", "PATH=/usr/local/bin:/usr/bin", "bash", "-exc", CASES))


run_test(body)
