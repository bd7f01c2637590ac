"""The archive's install-service on systems that are not in order: it repairs or refuses, and keeps the configuration."""

import sys

from outcome import run_test, say
from roots import archive, debian, entering, output_of, root_function, unpack

CASES = r"""
    refused() { if /archive/install-service 2>/error; then false; else grep "$1" /error; fi; }

    mkdir -m 700 /opt/gabion
    refused 'other users cannot run'
    rmdir /opt/gabion

    ln -s /archive/install-service /root/link
    /root/link
    rm /opt/gabion/*/lib/libssl*
    /archive/install-service
    gabion --version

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
