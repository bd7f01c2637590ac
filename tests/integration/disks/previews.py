"""Thumbnails: formats, bad files, caching, rights, links, and servers that cannot confine a decoder."""

import json
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

import restricted
from disk_api import DiskApi, failure, parsed
from disk_tenant import Tenant, allow, run_cases, succeeds
from link_visitor import Visitor, new_link
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from pictures import BLUE, CAMERA_NOTE, HEIC, RED, converted, held_upright, noise, pdf, png, png_of, shown
from server import Server, alive, binary

NO_PREVIEW, UNAVAILABLE = (404, "NoPreview"), (404, "PreviewsUnavailable")


def thumbnail(disk, path, **query):
    return disk.call("GET", "thumbnail", path=path, **query)


def decoded(server):
    return sum(server.metrics()[f'gabion_previews_total{{result="{result}"}}'] for result in ("made", "failed"))


def decoders(server):
    """The ids of the server's children that have executed their program."""
    found = []
    for children in Path(f"/proc/{server.pid()}/task").glob("*/children"):
        with suppress(OSError):
            found += [int(pid) for pid in children.read_text().split() if "/usr/" in os.readlink(f"/proc/{pid}/exe")]
    return found


def formats(_tenant, disk):
    jpeg = converted(png(), ".jpg[strip]")
    files = {"a.JPG": jpeg, "a.png": png(), "a.webp": converted(png(), ".webp"), "a.heic": HEIC, "a.pdf": pdf(RED, BLUE)}
    disk.fill({**files, "upright.jpg": held_upright(jpeg)})
    for name in files:
        check_equal(shown(thumbnail(disk, name)), (360, 360, RED), name)
    check_equal(shown(thumbnail(disk, "a.pdf", size=1600, page=2)), (1200, 1600, BLUE), "the second page")
    check_equal(failure(thumbnail(disk, "a.pdf", page=3)), NO_PREVIEW, "a page after the last")
    upright = thumbnail(disk, "upright.jpg", size=1600)
    check_equal((shown(upright), CAMERA_NOTE in upright.body), ((480, 640, RED), False), "a rotated photo and its metadata")
    green, gray = (90, 195, 60), (120, 120, 120)
    for name, color, data in (
        ("untagged.png", green, png(green)),
        ("wide-gamut.jpg", green, converted(png(green), ".jpg", "icc_transform", "p3", "--input-profile=srgb")),
        ("gray.jpg", gray, converted(png(gray), ".jpg", "colourspace", "b-w")),
    ):
        disk.put(name, data)
        check_equal(shown(thumbnail(disk, name))[2], color, name)
    for query in ({"size": 361}, {"size": "x"}, {"page": 0}, {"page": 2**32 + 1}, {"path": ""}):
        check_equal(failure(thumbnail(disk, **{"path": "a.pdf", **query})), (400, "InvalidArgument"), f"{query}")


def bad_files(tenant, disk):
    svg = b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'
    files = {"empty.jpg": b"", "cut.jpg": converted(noise(400, 400), ".jpg")[:9000], "cut.heic": HEIC[:200], "notes.txt": png()}
    files |= {"huge.png": png_of(900_000, 900_000, [bytes(2_700_000)]), "svg.png": svg, "svg.pdf": svg, "cut.pdf": b"%PDF-1.4"}
    disk.fill(files)
    counts = []
    for _ in range(2):
        for name in files:
            check_equal(failure(thumbnail(disk, name)), NO_PREVIEW, name)
        counts.append(decoded(tenant.server))
    check_equal(counts[1], counts[0], "decoder runs after asking again")
    check_equal(failure(disk.call("GET", "pdf", path="cut.jpg")), NO_PREVIEW, "a picture as PDF")


def huge_files(_tenant, disk):
    def page(size):
        return pdf(RED).replace(b"300 400", size)

    cases = [("a.png", png_of(30_000, 30_000, [bytes(90_000)]), b"megapixels")]
    cases += [("a.pdf", page(side + b" " + side), b"points") for side in (b"5000000", b"100000000")]
    for name, data, reason in cases:
        disk.put(name, data)
        response = thumbnail(disk, name)
        check(failure(response) == NO_PREVIEW and reason in response.body, f"{name} is not refused by its header: {response}")
    disk.put("banner.pdf", page(b"14400 80"))
    check_equal(shown(thumbnail(disk, "banner.pdf")), (360, 2, RED), "a page that is too long to crop")


def caching(tenant, disk):
    disk.put("a.png", png())
    first, before = thumbnail(disk, "a.png"), decoded(tenant.server)
    disk.move("a.png", "b.png")
    revision = disk.entry("b.png")["revision"]
    check_equal((thumbnail(disk, "b.png").body, decoded(tenant.server)), (first.body, before), "after a move")
    visitor, condition = new_link(tenant.server, disk, "b.png"), {"If-None-Match": first.headers["etag"]}
    check_equal(visitor.get("thumbnail", condition).status, 304, "with its ETag")
    for name in ("a.png", "b.png"):
        disk.put(name, png(BLUE))
        check_equal(shown(thumbnail(disk, name))[2], BLUE, f"other content named {name}")
    check_equal(visitor.get("thumbnail", condition).status, 200, "with an outdated ETag")
    check_equal(thumbnail(disk, "b.png", revision=revision).body, first.body, "the earlier version")
    before = decoded(tenant.server)
    admin(tenant.server, "destroy", "object", "--tenant", "acme", disk.name, "a.png", "--confirm", "a.png")
    wait_until(lambda: thumbnail(disk, "b.png").ok and decoded(tenant.server) > before, 30, "a destruction empties the cache")


def rights(tenant, disk):
    disk.fill({"shared/a.png": png(), "denied.png": png()})
    for name in ("shared/a.png", "denied.png"):
        succeeds(thumbnail(disk, name))
    reader = tenant.user("ann", allow("s3:GetObject", f"{disk.name}/denied.png", Effect="Deny")).disk(disk.name)
    disk.share("editor", user="ann")
    succeeds(thumbnail(reader, "shared/a.png"))
    check(thumbnail(reader, "denied.png").status in (403, 404), "a Deny does not hold for a cached thumbnail")
    check_equal(new_link(tenant.server, reader, "").get("thumbnail", path="denied.png").status, 404, "a Deny, through a link")
    disk.must("DELETE", "members", user="ann")
    check(thumbnail(reader, "shared/a.png").status in (403, 404), "a removed member gets a thumbnail")

    guest = tenant.user("bob")
    disk.share("reader", user="bob", path="shared")
    (folder,) = [guest.disk(each["name"]) for each in guest.disks() if each.get("shared")]
    succeeds(thumbnail(folder, "a.png"))
    check_equal(thumbnail(folder, None, node=disk.entry("denied.png")["id"]).status, 404, "a file outside a shared folder")

    admin(tenant.server, "kms", "disable", tenant.name)
    wait_until(lambda: failure(thumbnail(disk, "denied.png"))[1] == "KMS.DisabledException", 30, "a disabled key holds")
    admin(tenant.server, "kms", "enable", tenant.name)
    wait_until(lambda: thumbnail(disk, "denied.png").ok, 30, "the key is enabled")


def links(tenant, disk):
    def link(*access, **fields):
        return new_link(tenant.server, disk, "in", *access, **fields)

    disk.fill({"in/a.png": png(), "in/b.png": png(), "in/bad.png": b"x", "out.png": png()})
    locked = link("view", code="Tulip-42")
    check_equal(failure(locked.get("thumbnail", path="a.png"))[1], "CodeNeeded", "without the code")
    succeeds(locked.unlock("Tulip-42").get("thumbnail", path="a.png"))
    check_equal(failure(locked.get("thumbnail", path="../out.png")), (404, "NoSuchFile"), "outside the folder")
    check_equal(failure(link("upload").get("thumbnail", path="a.png")), (403, "NotPermitted"), "an upload link")

    limited = link(max_downloads=1).unlock()
    check_equal(failure(limited.get("thumbnail", path="bad.png")), NO_PREVIEW, "a broken file")
    succeeds(limited.get("thumbnail", path="a.png"))
    check_equal(parsed(limited.get("info"))["downloads_left"], 0, "downloads left after a thumbnail")
    succeeds(limited.get("content", path="a.png"))
    for visitor, path in ((limited, "b.png"), (Visitor(tenant.server, limited.link), "a.png")):
        check_equal(failure(visitor.get("thumbnail", path=path)), (403, "DownloadLimitReached"), f"{path} beyond the limit")


@contextmanager
def decoding(server, request, count=1):
    """Sends the request `count` times, and stops the decoders. Yields their ids and the pending responses."""
    with ThreadPoolExecutor() as pool:
        responses = [pool.submit(request) for _ in range(count)]
        wait_until(lambda: len(decoders(server)) == count, 30, "the decoders run", step=0.005)
        running = decoders(server)
        for pid in running:
            os.kill(pid, signal.SIGSTOP)
        yield running, responses


def interruptions(tenant, disk):
    server = tenant.server
    succeeds(disk.s3.put(disk.name, "slow.pdf", pdf(RED, coats=1_000_000)))
    visitor = new_link(server, disk, "slow.pdf")

    def slow():
        return visitor.get("thumbnail", size=1600)

    disk.put("a.png", png())
    member = tenant.user("cy").disk(disk.name)
    disk.share("editor", user="cy")
    members_link = new_link(server, member, "a.png")
    with decoding(server, slow, 2) as (running, responses), ThreadPoolExecutor() as pool:
        status = Path(f"/proc/{running[0]}/status").read_text()
        check(all(line in status for line in ("Seccomp:\t2", "CapPrm:\t" + "0" * 16)), f"the decoder is not confined: {status}")
        waiting = [pool.submit(thumbnail, member, "a.png"), pool.submit(members_link.get, "thumbnail")]
        wait_until(lambda: server.metric_sum("gabion_previews_waiting") == 2, 30, "two requests wait for a decoder")
        disk.must("DELETE", "members", user="cy")
        os.kill(running[0], signal.SIGKILL)
        check_equal([each.result().status for each in waiting], [403, 404], "a member who was removed while waiting")
        os.kill(running[1], signal.SIGKILL)
        check_equal([each.result().status for each in responses], [503, 503], "after the decoders were killed")
    for end in (server.stop, server.kill):
        with decoding(server, slow) as (running, _):
            end()
            wait_until(lambda: not alive(running[0]), 30, "the decoder ends with the server")
        server.start()


def findings(server):
    checks = json.loads(admin(server, "doctor", "--json", code=None).stdout)["items"]
    return " ".join(finding["message"] for each in checks if each["name"] == "previews" for finding in each["findings"])


def without_confinement(server):
    DiskApi.of(server).create("plain").put("a.png", png())
    check_equal(findings(server), "", "the doctor's findings")

    def restart_without(call):
        say(f"without {call} {server.arguments}")
        server.command = [sys.executable, restricted.__file__, "deny", call, binary()]
        response = thumbnail(DiskApi.of(server.restart()).disk("plain"), "a.png")
        check_equal(failure(response), UNAVAILABLE, "the response")
        return response

    for call, cause in (("landlock_restrict_self", "cannot be confined"), ("landlock_create_ruleset", "Landlock is not")):
        restart_without(call)
        server.wait_log(cause)
        check(cause in findings(server), "the doctor does not name the cause")
    server.arguments += ["--previews", "off"]
    check(b"disk.previews" in restart_without("landlock_create_ruleset").body, "the response does not name the setting")
    check_equal(findings(server), "", "the doctor's findings after its advice")


def body(directory):
    with Server(directory, drives=1) as server:
        run_cases(Tenant(server, "acme"), [formats, bad_files, huge_files, caching, rights, links, interruptions])
        without_confinement(server)


if __name__ == "__main__":
    run_test(body)
