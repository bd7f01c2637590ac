"""The arm64 packages in GABION_ARM64/package can be installed, and so can all that tools/quickstart needs on an arm64 machine."""

import json
import os
import shlex
import subprocess

from emulated import APT, BUILD, EMULATOR
from install import REPOSITORY, run
from outcome import check, check_equal, need, run_test
from server import binary


def check_packages(directory):
    packages = {path.name.partition("_")[0]: path for path in (BUILD / "package").glob("*.deb")}
    check_equal(sorted(packages), ["gabion", "gabion-sync", "gabion-sync-tray"], "the packages")
    for name, package in packages.items():
        check_equal(run("dpkg-deb", "--field", package, "Architecture"), "arm64\n", f"the architecture of {name}")
        check("libc6" in run("dpkg-deb", "--field", package, "Depends"), f"{name} does not depend on its libraries")
        run("dpkg-deb", "--extract", package, directory)
        check_equal(run(EMULATOR, directory / "usr/bin" / name, "--version"), run(binary(), "--version"), f"{name}'s version")
    run(*APT, "--simulate", "install", *packages.values())
    run("lintian", "--allow-root", "--fail-on", "error,warning", *packages.values())


def check_refusals():
    for arguments, cause in (
        (["--arch", "armhf"], "cannot build for armhf"),
        (["--arch", "arm64", "--binary", binary()], "is not a program for arm64"),
        (["--binary", BUILD / "gabion"], "is not a program for amd64"),
    ):
        done = subprocess.run([REPOSITORY / "tools/package", *arguments], capture_output=True, text=True, check=False)
        check(done.returncode == 64 and cause in done.stderr, f"tools/package {arguments}: {done}")


def check_setup(directory):
    log = directory / "installed"
    stand_ins = {
        "dpkg": '[ "$1" = --print-architecture ] || exec /usr/bin/dpkg "$@"; echo arm64',
        "dpkg-query": "exit 1",
        "sudo": 'exec "$@"',
        "apt-get": f'[ "$1" = update ] || exec {shlex.join(APT)} --simulate "$@" >>{shlex.quote(str(log))}',
    }
    for name, script in stand_ins.items():
        (directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / name).chmod(0o755)
    run(REPOSITORY / "tools/setup", "package", PATH=f"{directory}:{os.environ['PATH']}")
    check("Inst clang-19 " in log.read_text(), "tools/setup did not ask apt for the compiler")


def check_npm_packages():
    packages = json.loads((REPOSITORY / "web/package-lock.json").read_text())["packages"]
    native = [name for name, package in packages.items() if package.get("os") == ["linux"] and package.get("cpu") == ["x64"]]
    check(native, "the lock file has no native package, not even esbuild")
    check_equal([name for name in native if name.replace("x64", "arm64") not in packages], [], "npm packages for x86-64 only")


def body(directory):
    need("lintian")
    check_refusals()
    check_setup(directory)
    check_npm_packages()
    check_packages(directory)


run_test(body)
