"""The archive's install-service and the shipped unit, with its sandbox, under the systemd of an emulated Debian 13."""

import sys

from outcome import check, need, run_test, say
from pictures import png
from roots import archive, debian, output_of, root_function, unpack

INSTALL = """
    apt-get update -qq
    apt-get install -y -qq --no-install-recommends systemd-sysv curl libvips-tools
    apt-get download "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \\(linux-image\\)/\\1/p')"
    dpkg-deb -x linux-image-*.deb /kernel
"""
GUEST = r"""
    s3() {
      curl -sSf --aws-sigv4 aws:amz:us-east-1:s3 --user "$(gabion credentials)" \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "http://127.0.0.1:9000/$1"
    }
    trap 'journalctl -u gabion --no-pager -o cat -n 8' ERR
    /root/archive/install-service
    systemctl enable --now gabion
    pid=$(systemctl show -P MainPID gabion)
    [ "$(stat -c %U /proc/$pid)" = gabion ]
    grep -P '^Seccomp:\t2' /proc/$pid/status
    grep ' / / ro' /proc/$pid/mountinfo
    gabion admin disk create photos
    s3 photos/a.png -T /root/a.png
    s3 '_disk/v1/photos/thumbnail?path=a.png' -o /root/a.jpg
    vipsheader /root/a.jpg | grep 360x360
    systemctl reload gabion
    grep -z '^STATE_DIRECTORY=.*:/var/lib/gabion-node$' /proc/$pid/environ
    grep -x /var/lib/gabion/drive /var/lib/gabion-node/marker.drives

    echo '# edited' >>/etc/gabion/gabion.toml
    (cd /root/archive; echo >share/new; sha256sum share/new >>SHA256SUMS)
    /root/archive/install-service | grep 'restart it'
    rm -r /root/archive
    grep '# edited' /etc/gabion/gabion.toml
    kill -KILL $pid
    until [ "$(systemctl show -P NRestarts gabion)" = 1 ] && systemctl -q is-active gabion; do sleep 2; done
    s3 photos/a.png | cmp - /root/a.png
    systemctl stop gabion
    echo "the service ended with $(systemctl show -P Result gabion)"
"""


def body(directory):
    need("qemu-system-x86_64", "mke2fs")
    root, disk = directory / "root", directory / "disk"
    debian("13", root, sys.argv[1])
    root_function("inside", root, INSTALL)
    unpack(archive(directory), root / "root/archive")
    (root / "root/a.png").write_bytes(png())
    (root / "guest").write_text(GUEST)
    output_of("mke2fs", "-q", "-t", "ext4", "-d", root, disk, "6G")
    # This kernel has NVMe and ext4 built in, so it needs no initrd.
    options = ('root=/dev/nvme0n1 rw console=ttyS0 quiet panic=-1 systemd.run="/bin/bash -Eexo pipefail /guest" '
               "systemd.run_success_action=reboot-force systemd.run_failure_action=reboot-force")
    console = output_of("qemu-system-x86_64", "-cpu", "max", "-m", "2048", "-nographic", "-no-reboot", "-nic", "none",
                        "-kernel", next(root.glob("kernel/boot/vmlinuz*")), "-append", options,
                        "-drive", f"file={disk},format=raw,if=none,id=disk,cache=unsafe", "-device", "nvme,drive=disk,serial=1",
                        timeout=1500, errors="replace")
    say(console[-5000:])
    check("the service ended with success" in console, "the guest's script failed")


run_test(body)
