"""The server runs on the processors and page sizes of common boards. Each reads what the others wrote to the same drives."""

import subprocess

from emulated import ARM64, BUILD, EMULATOR, check_objects, write_objects
from outcome import check_equal, run_test, say
from server import Server, binary

WITHOUT_CRYPTO = {"QEMU_CPU": "cortex-a72", "QEMU_SET_ENV": f"LD_PRELOAD={BUILD}/tests/arm64/libno_crypto.so"}
# The name, the command, qemu's settings, and whether the processor has AES instructions.
BOARDS = (
    ("old-x86", ["qemu-x86_64", binary()], {"QEMU_CPU": "Nehalem"}, False),
    ("cortex-a53", ARM64, {"QEMU_CPU": "cortex-a53"}, True),
    ("raspberry-pi-4", ARM64, WITHOUT_CRYPTO, False),
    ("raspberry-pi-5", ARM64, {"QEMU_PAGESIZE": "16384"}, True),
    ("native", [binary()], {}, True),
)


def check_allocator():
    """jemalloc aborts if the kernel's pages are larger than those that it was built for."""
    settings = {"MALLOC_CONF": "stats_print:true"}
    report = subprocess.run([*ARM64, "--version"], env=settings, capture_output=True, text=True, check=True)
    check_equal([line for line in report.stderr.splitlines() if line.startswith("Page size")], ["Page size: 65536"], "jemalloc's")


def body(directory):
    check_allocator()
    drives, written = [directory / f"drive{number}" for number in range(4)], []
    for name, command, settings, has_aes in BOARDS:
        say(name)
        with Server(directory / name, drives=drives, command=command, environment=settings) as server:
            check_objects(server, *written)
            write_objects(server, name)
            written.append(name)
            check_equal(sum("no AES instructions" in line for line in server.log_lines()), int(not has_aes), "warnings about AES")
    checksums = subprocess.run([EMULATOR, BUILD / "unit_common", "*checksums*"], env=WITHOUT_CRYPTO, check=False)
    check_equal(checksums.returncode, 0, "the tests of checksums without the cryptography extension")


run_test(body)
