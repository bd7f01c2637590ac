"""The feed and the jobs of the sync client against a real server: batches, instant, delta and resumed transfers, limits
and cancellation."""

import hashlib
import os
import random
import shutil
import time
import xml.etree.ElementTree as ET

from disk_api import digest
from disk_tenant import Tenant, succeeds
from meddler import Meddler
from outcome import check, check_equal, run_test, say, wait_until
from s3 import NAMESPACE
from server import Server
from sync_driver import PATIENCE, Driver, download

KIB, MIB = 1 << 10, 1 << 20
PART = 64 * MIB
NAMES = [" spaces  ", "年度 🎉", "é", "e\u0301", "a+b&c=d?e#f%20", "\"<'>\\", "line\nbreak", "...", "~*:;@$,", "x" * 255]


def noise(seed, size):
    return random.Random(seed).randbytes(size)


def unfinished_uploads(disk):
    listing = succeeds(disk.s3.request("GET", f"/{disk.name}", [("uploads", "")]))
    return len(list(ET.fromstring(listing.body).iter(NAMESPACE + "Upload")))


def wait_for_progress(driver, least):
    wait_until(lambda: any(each["done"] >= least for each in driver.count("transfers")), PATIENCE, f"{least} bytes are done")


def names_and_sizes(directory, disk):
    """Each name goes through a batch, through S3 requests and back."""
    with Driver(directory, disk) as driver:
        for size in (0, 1000, MIB + 1):
            contents = {name: noise(name, size) for name in NAMES}
            jobs = driver.uploads(contents, driver.nodes())
            driver.run(*jobs)
            nodes = driver.nodes()
            for job, result in zip(jobs, driver.run(*(download(nodes[name]) for name in contents))):
                node, data = nodes[job["name"]], contents[job["name"]]
                wanted = (job["node"], digest(data), (driver.folder / job["name"]).stat().st_mtime_ns, False)
                check_equal((node["node"], node["digest"], node["mtime_ns"], node["executable"]), wanted, f"the node of {job}")
                check(driver.downloaded(result) == data and result["digest"] == digest(data), f"the download of {job}")


def batches(directory, disk):
    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        jobs = driver.uploads({f"file {number}": b"%d" % number for number in range(2100)})
        driver.run(*jobs)
        check_equal(len(proxy.requests), 5, "the requests for 2,100 files")
        check_equal({name: node["digest"] for name, node in driver.nodes().items()}, {job["name"]: job["digest"] for job in jobs},
                    "the listing")


def tree_changes(directory, disk):
    with Driver(directory, disk) as driver:
        folder = driver.ask("new_id")
        driver.run({"action": "make_folder", "node": folder, "parent": "root", "name": "folder"}, driver.upload("a", b"a"))
        first = driver.nodes()["a"]
        driver.run({**first, "action": "move", "parent": folder, "name": "b"})
        check_equal(disk.contents(), {"folder/": None, "folder/b": b"a"}, "the disk after a move")
        nodes = driver.nodes()
        stale = [
            {**first, "action": "remove"},
            {**first, "action": "move", "name": "c"},
            download(first),
            {**nodes["folder"], "action": "remove"},
            {"action": "make_folder", "node": driver.ask("new_id"), "parent": "root", "name": "folder"},
            {**driver.upload("b", b"name taken"), "parent": folder, "path": "folder/b"},
            {**driver.upload("large", noise(1, 2 * MIB)), "parent": folder, "name": "b", "path": "folder/b"},
            {**driver.upload("large", None), "parent": folder, "path": "moved/large"},
            {**driver.upload("small", b"small"), "digest": digest(b"other")},
            {**driver.upload("large", None), "digest": digest(b"other")},
        ]
        check_equal([result.get("error") for result in driver.attempt(*stale)], ["conflict"] * len(stale), "stale jobs")
        check_equal(disk.contents(), {"folder/": None, "folder/b": b"a"}, "the disk after stale jobs")
        for name in ("b", "folder"):
            driver.run({**nodes[name], "action": "remove", "deletion": "one"})
        check_equal([entry["path"] for entry in disk.trash()], ["folder/"], "the trash")


def feed(directory, disk):
    with Driver(directory, disk) as driver:
        cursor = driver.ask("list")["cursor"]
        for name in ("first", "second"):
            check(not driver.ask("has_news", cursor=cursor), "news without a change")
            wakes = driver.count("wakes")
            disk.put(name, b"x", mode=0o755)
            wait_until(lambda: driver.count("wakes") > wakes, 30, "the engine is woken")
            check(driver.ask("has_news", cursor=cursor), "no news after a change")
            page = driver.ask("changes", cursor=cursor)
            check_equal([(node["name"], node["executable"]) for node in page["nodes"]], [(name, True)], "the changes")
            cursor = page["cursor"]
        check(driver.ask("changes", cursor="of another disk")["foreign"], "a foreign cursor is not reported")


def instant_and_delta(directory, disk):
    data = noise(2, 20 * MIB)
    with Driver(directory / "one", disk) as driver:
        driver.run(*driver.uploads({"file": data, "small": data[: 100 * KIB]}))
        check(driver.bytes_for("up", driver.upload("copy", data)) < KIB, "a copy was sent")
        for name in ("file", "small"):
            (driver.folder / name).chmod(0o755)
            os.utime(driver.folder / name, ns=(0, -5))
            check(driver.bytes_for("up", driver.upload(name, None, driver.nodes())) < KIB, f"{name} was sent for its attributes")
            node = driver.nodes()[name]
            check_equal((node["executable"], node["mtime_ns"]), (True, -5), "the attributes")
        data = data[:5_000_000] + b"!" + data[5_000_000:]
        job = driver.upload("file", data, driver.nodes())
        check(driver.bytes_for("up", job) < 4 * MIB, "one byte was not sent as a delta")
        node = driver.nodes()["file"]
        check_equal((node["digest"], node["executable"]), (job["digest"], True), "the file after a delta")
    with Driver(directory / "two", disk) as driver:
        driver.run(download(node))
        check(driver.bytes_for("up", driver.upload("file", data[100:], driver.nodes())) < 4 * MIB, "no delta after a download")
        job = driver.upload("file", data[200:], driver.nodes())
        shutil.rmtree(driver.state)
        driver.run(job)
        wrong_base = {**driver.upload("file", data[300:], driver.nodes()), "replaced_digest": driver.upload("x", data)["digest"]}
        driver.run(wrong_base)
    check(disk.read("file") == data[300:], "the file has other bytes")


def large_file(directory, disk):
    data, folder = noise(3, PART + 6 * MIB), disk.mkdir("folder")["node"]
    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        job = driver.upload("large", data)
        proxy.rule = lambda exchange: driver.kill() if exchange.body == data[PART:] else exchange.forward()
        driver.start(job)
        driver.process.wait(PATIENCE)
    with Driver(directory, disk) as driver:
        sent = driver.bytes_for("up", {**job, "parent": folder, "name": "moved ä", "path": "folder/moved ä"})
        check(sent < 7 * MIB, f"{sent} bytes were sent after kill -9 in the second part")
        node = driver.nodes()["moved ä"]
        parts = hashlib.sha256(data[:PART]).digest() + hashlib.sha256(data[PART:]).digest()
        check_equal(disk.entry("folder/moved ä")["digest"], digest(parts) + "-2", "the server's digest")
        check_equal((node["node"], node["digest"]), (job["node"], job["digest"]), "the node")
        driver.run({**node, "action": "move", "parent": "root", "name": "large"})
        data = b"!" + data
        job = driver.upload("large", data, driver.nodes())
        check(driver.bytes_for("up", job) < 4 * MIB, "one byte was not sent as a delta")
        os.utime(driver.folder / "large", ns=(0, 7))
        check(driver.bytes_for("up", driver.upload("large", None, driver.nodes())) < KIB, "the file was sent for its time")
        node = driver.nodes()["large"]
        check_equal((node["digest"], node["mtime_ns"], unfinished_uploads(disk)), (job["digest"], 7, 0), "the node at the end")
        driver.ask("limit", down=2 * MIB)
        driver.start(download(node))
        wait_for_progress(driver, 2 * MIB)
        driver.kill()
    with Driver(directory, disk) as driver:
        (result,) = driver.run(download(node))
        check(driver.count("down") <= len(data) - 2 * MIB, "the download started over after kill -9")
        check(driver.downloaded(result) == data and result["digest"] == node["digest"], "the download has other bytes")


def changed_and_abandoned(directory, disk):
    with Driver(directory, disk) as driver:
        for size in (3 * MIB, PART + 1):
            job = driver.upload("file", noise(4, 3 * MIB) + bytes(size - 3 * MIB))
            driver.ask("limit", up=100 * KIB)
            (key,) = driver.start(job)
            wait_for_progress(driver, 1)
            with open(driver.folder / "file", "r+b") as file:
                file.seek(3 * MIB - 1)
                file.write(b"!")
            driver.ask("limit")
            check_equal((driver.result(key).get("error"), disk.walk()), ("conflict", {}), "a file that changes on its way")
        check_equal(unfinished_uploads(disk), 2, "the uploads that can be resumed: the file's, and that of its staged pieces")
        driver.ask("limit", up=100 * KIB)
        driver.start(driver.upload("file", None) | {"node": job["node"]})
        wait_for_progress(driver, 1)
        check_equal(unfinished_uploads(disk), 2, "the uploads after other content took the place of the first")
    with Driver(directory, disk, abandon_ms=200) as driver:
        wait_until(lambda: unfinished_uploads(disk) == 0, PATIENCE, "the abandoned upload is aborted")
        wait_until(lambda: not list((driver.state / "uploads").iterdir()), PATIENCE, "the abandoned upload is forgotten")


def limits_and_cancellation(directory, disk):
    with Driver(directory, disk) as driver:
        large = driver.uploads({f"large {number}": noise(number, 2 * MIB) for number in range(6)})
        began = time.monotonic()
        driver.ask("limit", up=20 * KIB)
        keys = driver.start(*large)
        wait_for_progress(driver, 1)
        driver.run(driver.upload("small", b"overtakes"))
        for key in (keys[0], keys[-1]):
            driver.ask("cancel", key=key)
            check_equal(driver.result(key).get("error"), "conflict", "a cancelled job")
        check(driver.count("up") <= (time.monotonic() - began + 1) * 20 * KIB, "more was sent than the limit allows")
        wait_until(lambda: len(driver.count("transfers")) == 4, PATIENCE, "the other files are on their way")
        driver.ask("limit")
        check_equal([driver.result(key).get("error") for key in keys[1:-1]], [None] * 4, "the other jobs once the limit is lifted")

        began, before = time.monotonic(), driver.count("down")
        driver.ask("limit", down=100 * KIB)
        driver.start(download(driver.nodes()["large 1"]))
        wait_for_progress(driver, 50 * KIB)
        check(driver.count("down") - before <= (time.monotonic() - began + 1) * 100 * KIB, "more was received than allowed")


CASES = [names_and_sizes, batches, tree_changes, feed, instant_and_delta, large_file, changed_and_abandoned, limits_and_cancellation]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        for case in CASES:
            say(case.__name__)
            case(directory / case.__name__, tenant.api.create(case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
