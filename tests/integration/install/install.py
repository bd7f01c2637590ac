"""`cmake --install` and tools/package install the same working files. tools/test-fresh-root installs the package for real."""

import os
import subprocess
from pathlib import Path

from outcome import check, check_equal, run_test, say
from server import binary

REPOSITORY = Path(__file__).resolve().parents[3]
UNIT = "lib/systemd/system/gabion.service"


def run(*command, **environment):
    done = subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, check=False)
    check_equal(done.returncode, 0, f"{' '.join(map(str, command))}: {done.stdout}{done.stderr}")
    return done.stdout


def cmake_install(prefix, **environment):
    run("cmake", "--install", os.environ["GABION_TOOLS"], "--prefix", prefix, **environment)


def into_prefix(prefix):
    cmake_install(prefix)
    command = next(line for line in (prefix / UNIT).read_text().splitlines() if line.startswith("ExecStart="))
    program, _, *flags = command.removeprefix("ExecStart=").split()
    check_equal([program, *flags], [f"{prefix}/bin/gabion", "--config", f"{prefix}/etc/gabion/gabion.toml"], "the unit's command")
    check("/var/lib/gabion/drive" in run(program, "config", "show", *flags), "the installed configuration names a drive")
    Path(flags[1]).write_text("# edited\n")
    cmake_install(prefix)
    check_equal(Path(flags[1]).read_text(), "# edited\n", "the configuration after a second installation")


def like_the_package(directory):
    staged, unpacked = directory / "staged", directory / "unpacked"
    cmake_install("/usr", DESTDIR=str(staged))
    package = run(REPOSITORY / "tools/package", "--binary", binary(), "--output", directory / "package").strip()
    run("dpkg-deb", "--raw-extract", package, unpacked)
    for name in (f"usr/{UNIT}", "usr/lib/sysusers.d/gabion.conf", "etc/gabion/gabion.toml",
                 "usr/share/bash-completion/completions/gabion"):
        check_equal((unpacked / name).read_text(), (staged / name).read_text(), name)
    check_equal((unpacked / "DEBIAN/conffiles").read_text(), "/etc/gabion/gabion.toml\n", "the conffiles")
    check("libssl3" in run("dpkg-deb", "--field", package, "Depends"), "the dependencies come from the binary")
    check(".symtab" not in run("readelf", "--sections", "--wide", unpacked / "usr/bin/gabion"), "the binary is stripped")
    check_equal(run(unpacked / "usr/bin/gabion", "--version"), run(binary(), "--version"), "the packaged program's version")


def client_packages(directory):
    staged, tools = directory / "staged", Path(os.environ["GABION_TOOLS"])
    wanted = {
        "gabion-sync": ["usr/lib/systemd/user/gabion-sync.service", "usr/lib/sysctl.d/30-gabion-sync.conf"],
        "gabion-sync-tray": ["usr/share/applications/org.gabion.Sync.desktop", "etc/xdg/autostart/org.gabion.Sync.desktop",
                             "usr/share/icons/hicolor/scalable/apps/gabion-sync-idle.svg"],
    }
    command = (REPOSITORY / "tools/package", "--binary", tools / "gabion", "--output", directory / "package", *wanted)
    client, tray = run(*command).splitlines()
    for (program, names), package in zip(wanted.items(), (client, tray)):
        run("dpkg-deb", "--raw-extract", package, directory / program)
        for name in names:
            check_equal((directory / program / name).read_text(), (staged / name).read_text(), name)
        for root in (directory / program, staged):
            check_equal(run(root / "usr/bin" / program, "--version"), run(binary(), "--version"), f"the version of {program}")
    check("gtk" not in run("dpkg-deb", "--field", client, "Depends"), "the client needs no desktop")
    version = run("dpkg-deb", "--field", client, "Version").strip()
    check(f"gabion-sync (= {version})" in run("dpkg-deb", "--field", tray, "Depends"), "the tray needs its own client")
    prefix = directory / "prefix"
    for name in ("lib/systemd/user/gabion-sync.service", "etc/xdg/autostart/org.gabion.Sync.desktop"):
        check(f"={prefix}/bin/gabion-sync" in (prefix / name).read_text(), f"{name} starts the installed program")


def completions(share):
    bash = f'source {share}/bash-completion/completions/$1; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); '
    bash += '"_${1//-/_}"; echo "${COMPREPLY[@]}"'
    zsh = 'words=("$@") CURRENT=$# PREFIX=$@[-1]; _describe() { print -l -- ${${(P)2}%%:*} }; '
    zsh += f"() {{ source {share}/zsh/vendor-completions/_$1 }} $1"
    for line, wanted, unwanted in (
        ("gabion admin --endpoint node bucket ", "create", "drain"),
        ("gabion admin trace --s", "--slower-than", "--listen"),
        ("gabion admin key create --te", "--tenant", "--slower-than"),
        ("gabion-sync ", "conflicts", "admin"),
    ):
        words = line.split(" ")
        fish = f"source {share}/fish/vendor_completions.d/{words[0]}.fish; complete -C '{line}' | cut -f1"
        for command in (["bash", "-c", bash, "-", *words], ["zsh", "-fc", zsh, "-", *words], ["fish", "--no-config", "-c", fish]):
            offered = run(*command, HOME=str(share)).split()
            check(wanted in offered and unwanted not in offered, f"{command[0]} completes {line!r} with {offered}")
    sourced = f"autoload compinit; compinit -uD; source {share}/zsh/vendor-completions/_gabion; print $_comps[gabion]"
    check_equal(run("zsh", "-fc", sourced, HOME=str(share)).strip(), "_gabion_complete", "zsh's function after `source`")


def manual_pages(directory):
    for package, page, text in (
        ("unpacked", "gabion", "--admin-listen"),
        ("unpacked", "gabion-admin", "gabion admin object locate"),
        ("gabion-sync", "gabion-sync", "approve-deletes"),
        ("gabion-sync-tray", "gabion-sync-tray", "--autostart"),
    ):
        path = directory / package / f"usr/share/man/man1/{page}.1.gz"
        shown = run("man", "--local-file", path, MANWIDTH="200", LC_ALL="C")
        check(text in shown, f"the manual page of {page} lacks {text}")


def body(directory):
    into_prefix(directory / "prefix")
    like_the_package(directory)
    client_packages(directory)
    manual_pages(directory)
    completions(directory / "staged/usr/share")
    say("cmake --install and tools/package")


if __name__ == "__main__":
    run_test(body)
