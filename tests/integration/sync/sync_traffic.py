"""What gabion-sync puts on the wire, counted by a relay: batches, instant, delta and resumed transfers, bandwidth limits, a proxy
and a private CA. Arguments choose cases."""

import os
import shutil
import subprocess
import time

from disk_api import DiskApi
from disk_tenant import succeeds
from outcome import check, check_equal, need, wait_until
from private_ca import issue_certificate
from relay import Relay
from s3 import S3, unverified_tls
from server import ROOT, Server
from sync_client import SECONDS, check_same_tree, run_cases

MIB = 1 << 20


def small_files_go_in_batches(scene):
    relay = Relay(scene.server.port)
    laptop, desktop = scene.computer("laptop", relay.endpoint), scene.computer("desktop", relay.endpoint)
    laptop.write({f"{i % 10}/{i}.txt": str(i).encode() for i in range(1000)})
    laptop.sync()
    writes = [line for line in relay.requests if not line.startswith("GET")]
    check(0 < len(writes) < 200, f"1,000 small files took {len(writes)} requests")
    relay.reset()
    desktop.sync()
    check(0 < len(relay.requests) < 200, f"downloading them took {len(relay.requests)} requests")
    check_same_tree(desktop.tree(), laptop.tree(), "the other computer")


def instant_and_delta_uploads(scene):
    relay = Relay(scene.server.port)
    laptop, desktop = scene.computer("laptop", relay.endpoint), scene.computer("desktop", relay.endpoint)
    data = os.urandom(16 * MIB)
    laptop.write({"image.bin": data})
    laptop.sync()
    check(relay.sent > len(data), "the relay counts the first upload")
    desktop.sync()

    relay.reset()
    shutil.copy(laptop.folder / "image.bin", laptop.folder / "copy.bin")
    laptop.sync()
    check(relay.sent < MIB // 8, f"a copy sent {relay.sent} bytes")
    check(scene.disk.read("copy.bin") == data, "the copy on the server")
    for computer, name in ((laptop, "copy.bin"), (desktop, "image.bin")):  # one uploaded its base, and one downloaded it
        edited = data[: 5 * MIB] + name.encode() + data[5 * MIB :]
        computer.write({name: edited})
        relay.reset()
        computer.sync()
        check(relay.sent < 3 * MIB, f"an insertion into {name} sent {relay.sent} bytes")
        check(scene.disk.read(name) == edited, f"{name} on the server")


def transfers_resume_after_a_kill(scene):
    relay = Relay(scene.server.port)
    laptop, desktop = scene.computer("laptop", relay.endpoint), scene.computer("desktop", relay.endpoint)
    data = os.urandom(96 * MIB)
    laptop.write({"video.mp4": data})
    for computer in (laptop, desktop):
        relay.reset(stall_after=68 * MIB)
        computer.start()
        wait_until(relay.is_stalled, 2 * SECONDS, "most of the file has passed")
        wait_until(lambda: computer.status()["progress"]["remaining_bytes"] < 40 * MIB, SECONDS, "the status shows that", 0.1)
        computer.kill()
        is_visible = "video.mp4" in (scene.disk.walk() if computer is laptop else desktop.tree())
        check(not is_visible, "a part of the file is visible")
        relay.reset()
        computer.sync()
        check(MIB < relay.sent + relay.received < 40 * MIB, f"resuming sent {relay.sent} bytes and received {relay.received}")
    check(desktop.tree() == {"video.mp4": data}, "the file on the other computer")


def bandwidth_limits(scene):
    relay = Relay(scene.server.port)
    laptop = scene.computer("laptop", relay.endpoint)
    up, down = os.urandom(6 * MIB), os.urandom(6 * MIB)
    laptop.write({"up.bin": up})
    succeeds(scene.disk.s3.put(scene.disk.name, "down.bin", down))
    laptop.says("195.3 KiB/s", "config", "upload-limit", "0.2MB")
    laptop.says("200.0 KiB/s", "config", "download-limit", " 200 KiB/s ")
    began = time.monotonic()
    laptop.start()

    def shows_progress():
        progress = laptop.status()["progress"]
        is_moving = min(progress["upload_rate"], progress["download_rate"]) > 2000
        return is_moving and progress["seconds_left"] and progress["done_bytes"] > 400_000
    wait_until(shows_progress, SECONDS, "the status has speeds and the time left", step=0.2)
    laptop.says("KiB/s; about", "status")
    sent, received = relay.sent, laptop.status()["received_bytes"]  # the relay may be a socket's buffer ahead of the client
    allowed = 210_000 * (time.monotonic() - began + 2)  # load can only make a transfer slower
    check(max(sent, received) < allowed, f"{sent} and {received} bytes exceed {allowed:.0f}")

    laptop.run("pause")
    before = laptop.status()
    laptop.run("config", "upload-limit", "off")
    laptop.run("config", "download-limit", "")
    after = laptop.status()
    check_equal((after["state"], after["sent_bytes"], after["received_bytes"]),
                ("paused", before["sent_bytes"], before["received_bytes"]), "a pause stops running transfers")
    laptop.run("resume")
    laptop.sync()
    check(laptop.tree() == scene.disk.contents() == {"up.bin": up, "down.bin": down}, "both files after the limits are lifted")


def http_proxy(scene):
    proxy = Relay(scene.server.port)
    laptop = scene.computer("laptop")
    laptop.write({"a.txt": b"by the variable", "large.bin": os.urandom(2 * MIB)})
    laptop.run("run", "--once", environment={"http_proxy": proxy.endpoint})
    check(proxy.sent > 2 * MIB and all(scene.server.endpoint in line for line in proxy.requests),
          f"the proxy saw {proxy.requests}")

    proxy.reset()
    laptop.says("http://***@127.0.0.1", "config", "proxy", f"http://me:secret@127.0.0.1:{proxy.port}")
    scene.disk.put("b.txt", b"by the setting")
    laptop.sync()
    check(any("b.txt" in line for line in proxy.requests), f"the proxy saw {proxy.requests}")
    check_same_tree(laptop.tree(), scene.disk.contents(), "through a proxy")

    proxy.reset()
    laptop.run("config", "proxy", "none")
    laptop.run("run", "--once", environment={"http_proxy": proxy.endpoint})
    check_equal(proxy.requests, [], "the requests of a proxy that is turned off")


def private_ca(scene):
    laptop = scene.bare_computer("laptop")

    def certify(name, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                        "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem", *options],
                       cwd=laptop.home, check=True, capture_output=True)
    certify("ca")
    certify("other")
    certify("server", "-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1")
    tls = ["--tls-certificate", str(laptop.home / "server.pem"), "--tls-key", str(laptop.home / "server.key")]
    with Server(scene.directory / "tls", drives=1, arguments=tls) as server:
        disk = DiskApi(S3("127.0.0.1", server.port, ROOT, tls=unverified_tls())).create("secure")
        url = f"127.0.0.1:{server.port}/secure"
        check("certificate" in laptop.add(url, ROOT, code=9), "an unknown authority is named")
        laptop.says("no PEM certificate", "config", "ca-file", "ca.key", code=2)
        laptop.says("does not exist", "config", "ca-file", "missing.pem", code=4)
        laptop.run("config", "ca-file", "~/ca.pem")
        check("certificate" in laptop.add(f"https://localhost:{server.port}/secure", ROOT, code=9), "another host name")
        check(f"https://{url}" in laptop.add(url, ROOT), "an address without a scheme")

        proxy = Relay(server.port)
        laptop.write({"a.txt": b"over TLS"})
        laptop.run("run", "--once", environment={"https_proxy": proxy.endpoint})
        check_same_tree(disk.contents(), {"a.txt": b"over TLS"}, "over TLS")
        check(proxy.requests and all(line.startswith("CONNECT ") for line in proxy.requests), f"the proxy saw {proxy.requests}")
        laptop.run("config", "ca-file", "other.pem")
        check("certificate" in laptop.sync(code=9), "another authority")


def trust_by_fingerprint(scene):
    laptop = scene.bare_computer("laptop")
    fingerprint = issue_certificate(scene.directory, "DNS:localhost")
    tls = ["--tls-certificate", str(scene.directory / "chain.pem"), "--tls-key", str(scene.directory / "key.pem")]
    with Server(scene.directory / "tls", drives=1, arguments=tls) as server:
        DiskApi(S3("127.0.0.1", server.port, ROOT, tls=unverified_tls())).create("secure")
        origin = f"https://localhost:{server.port}"
        laptop.says(f"SHA-256 {fingerprint}", "trust", origin)
        laptop.says("another fingerprint", "trust", origin, "--fingerprint", fingerprint[:-3], code=3)
        laptop.says("another host name", "trust", f"127.0.0.1:{server.port}", "--fingerprint", fingerprint, code=9)
        check("gabion-sync trust" in laptop.add(f"{origin}/secure", ROOT, code=9), "the advice for an unknown authority")
        laptop.run("trust", origin, "--fingerprint", fingerprint.replace(":", "").lower())
        laptop.add(f"{origin}/secure", ROOT)
        laptop.sync()
        laptop.says("SHA-256", "trust", f"https://localhost:{Relay(server.port).port}")  # the trust is for one server


CASES = [small_files_go_in_batches, instant_and_delta_uploads, transfers_resume_after_a_kill, bandwidth_limits, http_proxy,
         private_ca, trust_by_fingerprint]


if __name__ == "__main__":
    need("openssl", "setpriv")
    run_cases(CASES)
