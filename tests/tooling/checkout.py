"""A small project with this checkout's own build and test commands, for tests of those commands."""

import os
import shutil
import subprocess

from outcome import check
from sources import CHECKOUT

COPIED = ("CMakePresets.json", "cmake/libraft.cmake", "cmake/system_files.cmake", "tests/scripts.cmake",
          "tests/support/outcome.py", "tools/build", "tools/compile", "tools/jobs", "tools/rotation.py", "tools/run_in_time.py",
          "tools/test", "tools/test-parts.sh", "tools/test_summary.py")


class Checkout:
    def __init__(self, directory, cmake=""):
        self.root = directory / "checkout"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "TMPDIR": str(directory), "LANG": "C.UTF-8"}
        self.clock = 1_700_000_000
        self.copy(*COPIED)
        self.write(".gitignore", "build\n")
        self.write("tests/features.txt", "")
        self.write("CMakeLists.txt", f"cmake_minimum_required(VERSION 3.25)\nproject(small C CXX)\n{cmake}")

    def copy(self, *names):
        for name in names:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(CHECKOUT / name, self.root / name)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        if text.startswith("#!"):
            path.chmod(0o755)
        return path

    def commit(self, hours_later):
        self.clock += hours_later * 3600
        self.run("git", "init", "-q")
        self.run("git", "add", "-A")
        self.run("git", "-c", "user.name=A", "-c", "user.email=a@example.com", "commit", "-qm", "A change", "--allow-empty",
                 GIT_COMMITTER_DATE=f"{self.clock} +0000")

    def run(self, *command, fails=False, says=(), **variables):
        """What the command printed, with single spaces between its words."""
        done = subprocess.run(command, cwd=self.root, env=self.environment | variables, stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300, check=False)
        check((done.returncode != 0) == fails, f"{' '.join(command)} ended with {done.returncode}:\n{done.stdout}")
        output = " ".join(done.stdout.split())
        for text in says:
            check(text in output, f"{' '.join(command)} does not say {text!r}:\n{done.stdout}")
        return output
