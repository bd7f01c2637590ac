"""tools/setup with a stand-in for apt, tools/release with a stand-in for tools/package, and actionlint on every workflow."""

import os
import shutil
import subprocess
import sys

from conda import conda_prefix
from outcome import check, check_equal, need, run_test
from roots import REPOSITORY, output_of

APT = {
    "sudo": 'exec "$@"',
    "dpkg-query": "exit 1",
    "apt-cache": 'case $2 in "$LACKS") ;; libboost-dev) echo "Candidate: $BOOST" ;; *) echo "Candidate: $OTHERS" ;; esac',
    "apt-get": 'case " $* " in *" $LACKS "*) exit 100 ;; esac',
}
PACKAGE = """
    name=gabion-1.2.3-linux-$3
    mkdir -p build/$name/share
    echo '{}' >build/$name/share/gabion.spdx.json
    tar -czf "$5/$name.tar.gz" -C build $name
    [ "$3" = amd64 ]
"""


def script(path, text):
    path.write_text(f"#!/bin/sh -e\n{text}\n")
    path.chmod(0o755)


def expect(code, words, *command, **options):
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    check(done.returncode == code and words in done.stdout + done.stderr, f"expected {code} and {words!r}: {done}")


def setup(folder):
    def run(code, words, **variables):
        expect(code, words, REPOSITORY / "tools/setup", env={"PATH": folder, "LACKS": "-", "BOOST": "1.83", "OTHERS": "1"} | variables)

    folder.mkdir()
    for name in ("bash", "awk", "dpkg", "env", "grep", "id", "sed"):
        (folder / name).symlink_to(shutil.which(name))
    run(69, "debian:13 /src/tools/package portable")
    for name, text in APT.items():
        script(folder / name, text)
    run(0, " libboost-dev ")
    run(0, " libboost1.81-dev ", BOOST="1.74")
    run(69, "does not offer clang-19. Build the portable archive", LACKS="clang-19")
    run(69, "does not offer libraft-dev 0.22 or later", OTHERS="0.15")


def release(clone):
    def git(*arguments):
        output_of("git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments, cwd=clone)

    shutil.copytree(REPOSITORY / "conf/helm", clone / "conf/helm")
    (clone / "tools").mkdir()
    tool, key, made = shutil.copy(REPOSITORY / "tools/release", clone / "tools"), clone.parent / "key", clone / "build/release-artifacts"
    script(clone / "tools/package", PACKAGE)
    script(clone / "tools/test", 'tar -tf "$2" >build/tested; [ "$1" = --archive ] && [ -z "$ARCHIVE_FAILS" ]')
    (clone / "CMakeLists.txt").write_text("project(gabion VERSION 1.2.3 LANGUAGES CXX)\n")
    (clone / ".gitignore").write_text("build\n")
    for arguments in (["init"], ["add", "."], ["commit", "-m", "A release"], ["tag", "v1.2.3"]):
        git(*arguments)
    output_of("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
    output_of(tool, "--key", key, "amd64", "chart")
    summed = [line.removesuffix(": OK") for line in output_of("sha256sum", "-c", "SHA256SUMS", cwd=made).splitlines()]
    check_equal((len(summed), set(os.listdir(made)) - set(summed)), (4, {"SHA256SUMS", "SHA256SUMS.sig"}), "the files")
    signers = clone.parent / "signers"
    signers.write_text("gabion " + key.with_suffix(".pub").read_text())
    expect(0, "Good", "ssh-keygen", "-Y", "verify", "-f", signers, "-I", "gabion", "-n", "file", "-s", made / "SHA256SUMS.sig",
           input=(made / "SHA256SUMS").read_text())
    check("gabion-1.2.3-linux-amd64/" in (clone / "build/tested").read_text(), "the archive was not tested")
    expect(1, "", tool, "amd64", env=os.environ | {"ARCHIVE_FAILS": "1"})
    check(not made.exists(), "an archive that fails its tests is released")
    expect(64, "cannot sign", tool, "--key", signers)
    expect(1, "", tool, "amd64", "arm64")
    check(not made.exists(), "a failed release leaves artifacts")
    git("tag", "v2.0.0")
    expect(65, "has the tag v2.0.0", tool)
    (clone / "new.cc").touch()
    expect(65, "differ from commit", tool)


def body(directory):
    need("ssh-keygen")
    setup(directory / "bin")
    release(directory / "clone")
    workflows = sorted(REPOSITORY.glob(".github/workflows/*.y*ml"))
    output_of(conda_prefix(sys.argv[1], "actionlint") / "bin/actionlint", *workflows)


run_test(body)
