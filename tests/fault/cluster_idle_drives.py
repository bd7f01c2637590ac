"""A drive is replaced on nodes that hold no metadata, with and without the role. `--wait` ends, and so does every problem."""

from health import wait_settled
from operator_cli import admin, joiner, wait_code
from outcome import check, run_test
from trio import start_trio
from wiped_drives import wipe


def main(directory):
    first = start_trio(directory, 2)[0]
    others = {"n4": joiner(first, directory / "n4", 2).start(),
              "n5": joiner(first, directory / "n5", 2, "--roles", "gateway,chunkserver").start()}
    wait_settled(first, lambda status: status["nodesUp"] == 5)
    for name, node in others.items():
        check(name not in admin(first, "raft", "status").stdout, f"{name} holds metadata")
        node.stop()
        wipe(node.drives[1])
        node.start()
        wait_code(first, "DRIVE_DOWN")
        admin(first, "drive", "replace", f"{name}/{node.drives[1].name}", "--with", str(node.drives[1]), "--yes", "--wait")
        wait_settled(first)


run_test(main)
