"""Runs the compilers and package managers of other languages."""

import os
import re
import shutil
import subprocess

from outcome import check


def need_version(program, least, question="--version"):
    """Fails unless the program is there, in this version or a newer one."""
    check(shutil.which(program), f"{program} is not installed")
    told = subprocess.run([program, question], capture_output=True, text=True, check=True).stdout
    version = re.search(r"(\d+)\.(\d+)\S*", told)
    check(tuple(map(int, version.groups())) >= least,
          f"{program} {'.'.join(map(str, least))} or newer is needed, this is {version.group()}")


def build(*command, cwd):
    """Runs with the environment of the test runner, which has the package manager settings."""
    done = subprocess.run([str(word) for word in command], cwd=cwd, capture_output=True, text=True, timeout=1200, check=False,
                          stdin=subprocess.DEVNULL, env={**os.environ, "GOTOOLCHAIN": "local"})
    check(done.returncode == 0, f"{command[0]} ended with {done.returncode}: {done.stdout[-1500:]}{done.stderr[-1500:]}")


def install_jars(source, directory):
    """What pom.xml in `source` names, unless it is there already. Returns the class path."""
    need_version("java", (17, 0))
    need_version("mvn", (3, 6))
    jars = directory / "jars"
    if not jars.exists() or jars.stat().st_mtime < (source / "pom.xml").stat().st_mtime:
        build("mvn", "-q", "-B", "dependency:copy-dependencies", f"-DoutputDirectory={jars}", cwd=source)
        jars.touch()
    return f"{jars}/*"
