"""The sync client for Windows under Wine: its selftest, what is special on Windows, and the scenarios of the Linux client.
In each, "laptop" runs Windows and the other computers run Linux. Arguments choose cases."""

import os
import re
import ssl
import subprocess
import sys

import sync_choices
import sync_files
import sync_safety
import sync_traffic
from disk_api import DiskApi
from disk_tenant import Tenant
from outcome import check, check_equal, need, run_test, wait_until
from relay import Relay
from s3 import S3, unverified_tls
from server import ROOT, Server
from sync_client import SECONDS, Scene, check_same_tree, paths_in, read_tree, run_scenes, write_tree
from wine import SHARE_NOTHING, SHARE_READING, WindowsComputer, Wine

BEYOND_WINE = {"Junctions are not followed", "A folder with an open file waits to be moved",
               "Changes in older subfolders are noticed", "Downloads get the Mark of the Web"}
INTERNET_SETTINGS = r"HKCU\Software\Microsoft\Windows\CurrentVersion\Internet Settings"


class MixedScene(Scene):
    def __init__(self, wine, *arguments):
        super().__init__(*arguments)
        self.wine = wine

    def bare_computer(self, name):
        if name != "laptop":
            return super().bare_computer(name)
        self.computers.append(WindowsComputer(self.directory / "laptop 笔记本", self.wine))
        return self.computers[-1]


def synced_pair(scene, contents):
    windows, linux = scene.computer("laptop"), scene.computer("desktop")
    linux.write(contents)
    linux.sync()
    windows.sync()
    return windows, linux


def selftest(scene):
    windows = scene.bare_computer("laptop")
    windows.write({"mine": b"untouched"})
    output = windows.run("selftest", windows.folder, code=1)
    not_passed = set(re.findall(r"^(?:FAILED|skipped) +([^:]*):", output, re.MULTILINE))
    check(not_passed <= BEYOND_WINE and f"{17 - len(not_passed)} passed" in output, output)
    check_same_tree(windows.tree(), {"mine": b"untouched"}, "after the selftest")
    windows.says("does not exist", "selftest", windows.home / "missing", code=1)


def forbidden_names(scene):
    spellings = {"..\\x": "..\uf05cx", "a": "a", "a:b": "a\uf03ab", "a.": "a\uf02e", "aux": "au\uf078", "C:\\x": "C\uf03a\uf05cx",
                 "con.d/what? ": "co\uf06e.d/what\uf03f\uf020", "line\n": "line\uf00a", "报告 🎉\uf04a": "报告 🎉\uf04a"}
    windows, linux = synced_pair(scene, {name: name.encode() for name in spellings})
    want = {local: name.encode() for name, local in spellings.items()} | {"co\uf06e.d/": None}
    check_same_tree(windows.tree(), want, "Windows")
    check_equal(sorted(os.listdir(windows.home)), ["AppData", "Gabion"], "what lies beside the folder")
    windows.says("a:b: It is in sync", "why", windows.folder / spellings["a:b"])
    windows.write({local: b"edited" for local in spellings.values()} | {"desktop.ini": b"x", "~WRL0001.tmp": b"x", "nul": b"x"})
    check("nul: Windows does not allow its name" in windows.sync(), "a name that only special programs can make is not listed")
    linux.sync()
    check_same_tree(linux.tree(), dict.fromkeys(spellings, b"edited") | {"con.d/": None}, "Linux")


def colliding_names(scene):
    windows, linux = synced_pair(scene, {"readme": b"small", "box/a": b"a", "a:b": b"colon"})
    before = windows.tree()
    linux.write({"README": b"capital", "BOX/a": b"A", "a\uf03ab": b"private use", ".GABION/folder-id": b"another"})
    linux.sync()
    check("differs only in case" in windows.sync(code=1), "the reason is not given")
    refused = [".GABION", "BOX", "README", "a\uf03ab"]
    check_equal(paths_in(windows.status()["folders"][0]["failures"]), refused, "what is listed")
    check_same_tree(windows.tree(), before, "Windows")
    check_same_tree(scene.disk.contents(), linux.tree(), "the disk")
    for number, name in enumerate(refused):
        (linux.folder / name).rename(linux.folder / f"renamed {number}")
    linux.sync()
    windows.sync()
    check_equal(len(windows.tree()), len(linux.tree()), "the entries after the advice is followed")


def colliding_moves(scene):
    windows, linux = synced_pair(scene, {"dot": b"dot", "c1": b"c1", "box/a": b"a", "loose": b"loose"})
    linux.write({"BOX/deep/b": b"b"})
    (linux.folder / "c1").rename(linux.folder / "DOT")
    (linux.folder / "loose").rename(linux.folder / "BOX/deep/loose")
    linux.sync()
    output = windows.sync(code=1)
    for text in ('c1: It cannot be named "DOT" beside "dot"', 'loose: It waits to be moved to "BOX/deep/loose"'):
        check(text in output, f"{text!r} is not in: {output}")


def changes_of_case(scene):
    windows, linux = synced_pair(scene, {"readme": b"r", "left": b"1", "right": b"2", "photos/a": b"a", "docs/b": b"b"})
    (linux.folder / "Photos").mkdir()
    for old, new in (("readme", "README"), ("left", "RIGHT"), ("right", "LEFT"), ("photos/a", "Photos/a"), ("docs", "Docs")):
        (linux.folder / old).rename(linux.folder / new)
    (linux.folder / "photos").rmdir()
    linux.sync()
    windows.sync()
    check_same_tree(windows.tree(), linux.tree(), "Windows")


def links(scene):
    windows, linux = synced_pair(scene, {"one/a": b"a", "two/": None})
    write_tree(windows.home / "outside", {"secret": b"secret"})
    (windows.folder / "link").symlink_to(windows.home / "outside")  # Wine lists it as a reparse point
    os.link(windows.folder / "one/a", windows.folder / "two/a")
    linux.write({"link/planted": b"planted"})
    linux.sync()
    check("link: It is a symbolic link" in windows.sync(), "the link is not listed")
    check_same_tree(read_tree(windows.home / "outside"), {"secret": b"secret"}, "behind the link")
    check_same_tree(scene.disk.contents(), linux.tree() | {"two/a": b"a"}, "the disk")


def open_files(scene):
    windows, linux = synced_pair(scene, {"report": b"old", "mail": b"old"})
    linux.write({"report": b"new", "other": b"other"})
    linux.sync()
    windows.write({"mail": b"edited"})
    with scene.wine.holding(windows.folder / "report", SHARE_READING), scene.wine.holding(windows.folder / "mail", SHARE_NOTHING):
        windows.start()
        wait_until(lambda: windows.run("status").count("another program has it open") == 2, SECONDS, "both are listed", 1)
        check_same_tree(windows.tree(), {"report": b"old", "mail": b"edited", "other": b"other"}, "while they are open")
    windows.wait_file("report", b"new")
    wait_until(lambda: scene.disk.read("mail") == b"edited", SECONDS, "the closed file is uploaded")


def save_during_an_upload(scene):
    relay = Relay(scene.server.port)
    windows = scene.computer("laptop", relay.endpoint)
    windows.write({"video": os.urandom(3 << 20)})
    relay.reset(stall_after=(3 << 20) - 1000)
    windows.start()
    wait_until(relay.is_stalled, SECONDS, "the upload is under way")
    with scene.wine.holding(windows.folder / "video", SHARE_NOTHING):
        windows.write({"video": b"saved"})
    windows.stop()
    relay.reset()
    windows.sync()
    check_same_tree(scene.disk.contents(), {"video": b"saved"}, "the disk")


def executable_bit_and_times(scene):
    sizes = {"run.sh": 10, "tool": 2 << 20}
    windows, linux = synced_pair(scene, {name: os.urandom(size) for name, size in sizes.items()})
    for name in sizes:
        (linux.folder / name).chmod(0o755)
        os.utime(linux.folder / name, ns=(0, 1_500_000_000_123_456_789))
    linux.sync()
    cursor = scene.disk.head()
    windows.sync()
    windows.sync()
    check_equal((windows.folder / "tool").stat().st_mtime_ns, 1_500_000_000_123_456_700, "the time on Windows")
    check_equal(scene.disk.changes(cursor)[0], [], "what Windows sends back")
    windows.write({name: os.urandom(size) for name, size in sizes.items()})
    windows.sync()
    linux.sync()
    check_same_tree(linux.tree(), windows.tree(), "Linux")
    check(all(os.access(linux.folder / name, os.X_OK) for name in sizes), "an edit on Windows removed the executable bit")


def stored_keys(scene):
    windows = scene.computer("laptop")
    keys = windows.config / "keys.dat"
    check(scene.tenant.root.secret_key.encode() not in keys.read_bytes(), "the key is stored as text")
    windows.start().says("running already", "run", code=6)
    windows.stop()
    keys.write_bytes(b"of another computer")
    windows.says("Delete it, and log in again", "status", code=2)
    keys.unlink()
    windows.add(scene.url, scene.tenant.root)
    windows.sync()


def proxy_of_the_system(scene):
    def set_value(name, value, kind="REG_SZ"):
        scene.wine.run("reg", "add", INTERNET_SETTINGS, "/f", "/v", name, "/t", kind, "/d", value)
    windows, proxy = scene.computer("laptop"), Relay(scene.server.port)
    set_value("ProxyServer", f"http=127.0.0.1:{proxy.port}")
    for is_enabled, exceptions, is_used in (("1", "<-loopback>", True), ("1", "<-loopback>;127.*", False),
                                            ("0", "<-loopback>", False)):
        set_value("ProxyEnable", is_enabled, "REG_DWORD")
        set_value("ProxyOverride", exceptions)
        proxy.reset()
        windows.sync()
        check_equal(bool(proxy.requests), is_used, f"the use of the proxy with {is_enabled} and {exceptions}")


def over_tls(scene):
    windows, linux = scene.bare_computer("laptop"), scene.bare_computer("desktop")

    def certify(name, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", f"/CN={name}",
                        "-keyout", f"{name}.key", "-out", f"{name}.pem", *options],
                       cwd=windows.home, check=True, capture_output=True)
        return windows.home / f"{name}.pem"
    authority, other = certify("ca"), certify("other")
    own = certify("localhost", "-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "subjectAltName=DNS:localhost")
    tls = ["--tls-certificate", str(own), "--tls-key", str(own.with_suffix(".key"))]
    with Server(scene.directory / "tls", drives=1, arguments=tls) as server:
        DiskApi(S3("127.0.0.1", server.port, ROOT, tls=unverified_tls())).create("secure")
        url = f"https://localhost:{server.port}/secure"
        check("certificate" in windows.add(url, ROOT, code=9), "an unknown authority is not named")
        for computer in (windows, linux):
            computer.run("config", "ca-file", authority)
            computer.add(url, ROOT)
            computer.write({computer.home.name: os.urandom(3 << 20)})
            computer.sync()
        windows.sync()
        check(len(linux.tree()) == 2 and linux.tree() == windows.tree(), "the files did not travel over TLS")
        scene.wine.run(scene.wine.helper, "trust", ssl.PEM_cert_to_DER_cert(authority.read_text()).hex())
        proxy = Relay(server.port)
        for ca_file in (authority, ""):  # and then the system's
            windows.run("config", "ca-file", ca_file)
            windows.sync()
            windows.run("run", "--once", environment={"https_proxy": proxy.endpoint})
            misnamed = windows.add(url.replace("localhost", "127.0.0.1"), ROOT, folder=windows.home / "Other", code=9)
            check("certificate" in misnamed, "another host name is not refused")
        check(proxy.requests, "the proxy was not used")
        windows.run("config", "ca-file", other)
        check("certificate" in windows.sync(code=9), "another authority is not refused")


def cases_of(module, *left_out):
    return [case for case in module.CASES if case.__name__ not in left_out]


# Left out: what needs the permissions, names, locks, signals or mounts of Linux.
GROUPS = [
    [selftest, forbidden_names, colliding_names, colliding_moves, changes_of_case, links, open_files, save_during_an_upload,
     executable_bit_and_times, stored_keys, proxy_of_the_system, over_tls],
    cases_of(sync_files, "times_and_executable_bit", "open_database", "wrong_clock", "odd_names", "git_checkout_and_build"),
    cases_of(sync_traffic, "private_ca"),
    cases_of(sync_choices),
    cases_of(sync_safety, "unreadable_folder", "refused_download", "unmounted_and_full_drive", "database_fails_while_running"),
]


def body(directory):
    chosen = set(sys.argv[1:])
    check(chosen <= {case.__name__ for group in GROUPS for case in group}, f"no such cases: {chosen}")
    wine = Wine(directory)
    for number, group in enumerate(GROUPS):
        with Server(directory / f"server{number}", drives=1) as server:
            cases = [case for case in group if not chosen or case.__name__ in chosen]
            run_scenes(directory, Tenant(server, "acme"), cases, [], lambda *arguments: MixedScene(wine, *arguments))


if __name__ == "__main__":
    need("openssl", "setpriv")
    run_test(body)
