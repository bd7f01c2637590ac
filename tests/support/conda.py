"""Programs that Debian lacks, from conda-forge."""

import fcntl
import shutil
import subprocess
from pathlib import Path

from outcome import check


def conda_prefix(directory, *packages):
    """`directory`, with these packages ("name=version") installed below it by micromamba, unless they are there already."""
    directory = Path(directory).absolute()  # callers run the programs in other working directories
    stamp, wanted = directory / "installed.txt", " ".join(packages)
    directory.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{directory}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that run at the same time may share a directory
        if not stamp.exists() or stamp.read_text() != wanted:
            check(shutil.which("micromamba"), f"micromamba is needed to install {wanted}: see docs/develop/testing.md")
            shutil.rmtree(directory, ignore_errors=True)
            command = ["micromamba", "create", "-y", "-q", "-p", directory, "-c", "conda-forge", *packages]
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1200, check=False)
            check(done.returncode == 0, f"{wanted} cannot be installed: {(done.stderr or done.stdout)[-300:].strip()}")
            stamp.write_text(wanted)
    return directory
