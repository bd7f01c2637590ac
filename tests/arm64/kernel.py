"""The server's package makes thumbnails under Debian's arm64 kernel, with only the packages that it depends on.

qemu-user has neither seccomp nor Landlock, and arm64 has other system calls, so this boots a machine, without a network.
"""

import base64
import re
import shutil
import subprocess
from pathlib import Path

from emulated import APT, BUILD
from install import run
from outcome import check, check_equal, need, run_test
from pictures import HEIC, RED, converted, pdf, png, shown
from s3 import Response


def unpack_system(directory):
    root, archives = directory / "root", directory / "archives"
    (archives / "partial").mkdir(parents=True)
    (package,) = (BUILD / "package").glob("gabion_*.deb")
    wanted = (package, "linux-image-cloud-arm64", "busybox-static", "curl")
    run(*APT, "-o", f"Dir::Cache::archives={archives}", "-y", "install", "--download-only", *wanted)
    for archive in (package, *archives.glob("*.deb")):
        run("dpkg-deb", "--extract", archive, directory / "kernel" if archive.name.startswith("linux-") else root)
    for name in ("bin", "lib"):
        if not (root / name).exists():  # Debian 13 has them only below /usr
            (root / name).symlink_to(f"usr/{name}")
    return root, next((directory / "kernel/boot").glob("vmlinuz-*"))


def boot(root, kernel):
    """What the machine prints until it turns itself off."""
    image = root.with_name("initrd")
    with open(image, "wb") as file:
        subprocess.run("find . | cpio --quiet -o -H newc", shell=True, cwd=root, stdout=file, check=True)
    # The clock advances 1 ns for each instruction, so that a slow host does not use up the decoder's limit of CPU time.
    machine = "-machine virt -cpu cortex-a76 -icount shift=0 -m 3G -nic none -nographic -no-reboot".split()
    command = ["qemu-system-aarch64", *machine, "-kernel", kernel, "-initrd", image, "-append", "loglevel=1 panic=-1"]
    return subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True, errors="replace", timeout=550)


def body(directory):
    need("qemu-system-aarch64", "cpio")
    root, kernel = unpack_system(directory)
    files = {"red.jpg": converted(png(), ".jpg"), "red.heic": HEIC, "red.pdf": pdf(RED)}
    for name, data in files.items():
        (root / name).write_bytes(data)
    shutil.copy(Path(__file__).with_name("init.sh"), root / "init")
    console = boot(root, kernel)
    for name in files:
        found = re.search(rf"^{name} 200 (\S+) (\S+)$", console, re.MULTILINE)
        check(found, f"{name} has no thumbnail:\n{console[-6000:]}")
        response = Response(200, {"content-type": found[1]}, base64.b64decode(found[2]))
        check_equal(shown(response)[2], RED, f"the color of the thumbnail of {name}")


run_test(body)
