"""Cuts the power of a node in the middle of a change that touches its key. Then starts it on every subset of its drives that the
code allows, each time with an empty system disk. GABION_KEY_CUTS asks for more cuts of each change."""

import itertools
import random
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from lossy import LossyDisk
from outcome import check, say, wait_until
from rounds import how_many
from sources import source_seed


def copy_tree(source, target):
    subprocess.run(["cp", "-a", "--sparse=always", f"{source}/.", target], check=True)


class KeyCuts:
    """The server's drives, and `spare`, become links to folders on a disk that loses what was not synced."""

    def __init__(self, directory, server, spare=None):
        self.directory, self.server = directory, server
        self.paths = [*server.drives, *([spare] if spare else [])]
        self.before = directory / "before"
        self.before.mkdir(parents=True)
        for number, path in enumerate(self.paths):
            path.mkdir(exist_ok=True)
            shutil.move(path, self.before / str(number))

    def place(self, folder):
        for number, path in enumerate(self.paths):
            path.unlink(missing_ok=True)
            path.symlink_to(folder / str(number))
        shutil.rmtree(self.server.directory / ".local", ignore_errors=True)

    def run_until(self, syncs, prepare, change):
        """Returns the disk after the cut and the number of syncs. With None, the change runs to its end."""
        shutil.rmtree(self.directory / "disk", ignore_errors=True)
        with LossyDisk(self.directory / "disk") as disk:
            copy_tree(self.before, disk.backing)
            self.place(disk.path)
            prepare()
            disk.command("slow sync 2")
            first = disk.counters()["syncs"]
            with ThreadPoolExecutor() as pool:
                running = pool.submit(change)
                while not running.done() and (syncs is None or disk.counters()["syncs"] - first < syncs):
                    time.sleep(0.001)
                if running.done():
                    running.result()  # only the cut may make it fail
                self.server.kill()
            count = disk.counters()["syncs"] - first
            disk.command(f"crash torn {count}")
        return disk.backing, count

    def start_without(self, left, lost):
        trial = self.directory / "trial"
        shutil.rmtree(trial, ignore_errors=True)
        for number in range(len(self.paths)):
            (trial / str(number)).mkdir(parents=True)
            if number not in lost:
                copy_tree(left / str(number), trial / str(number))
        self.place(trial)
        server = self.server.start(wait=False)
        wait_until(lambda: not server.running() or server.ready(), 120, "the node starts or ends")
        # With few drives, a node asks whether the others may have newer metadata.
        if not server.running() and (asked := re.search(r"--accept-older-metadata \w+", server.log_tail(2))):
            server.kill()
            server.arguments += asked[0].split()
            server.start(wait=False)
            del server.arguments[-2:]
        server.wait_ready(120)

    def sweep(self, name, prepare, change, losses, verify):
        """`change` returns at its end, or soon after the node is killed.
        `losses` gives how many drives may be lost from the folders that a cut has left."""
        total = self.run_until(None, prepare, change)[1]
        cuts = min(how_many("GABION_KEY_CUTS", 2), total)
        chance = random.Random(source_seed())
        for part in range(cuts):
            cut = 1 + chance.randrange(total * part // cuts, total * (part + 1) // cuts)
            left = self.run_until(cut, prepare, change)[0]
            for lost in itertools.combinations(range(len(self.paths)), losses(left)):
                self.start_without(left, lost)
                check(verify(), f"{name}, cut at sync {cut}, without the drives {lost}: the data is not readable")
                self.server.kill()
            say(f"{name}: cut at sync {cut} of {total}")
