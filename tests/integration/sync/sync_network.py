"""What the sync client does and says when the network, a proxy or the server is not as it should be."""

import json
import random
import subprocess

from disk_tenant import Tenant
from meddler import Exchange, Meddler
from outcome import check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server, free_port
from shifted import DAY, shifted_environment
from sync_driver import Driver, download

MIB = 1 << 20
HTML = {"Content-Type": "text/html"}


def noise(size):
    return random.Random(size).randbytes(size)


def check_says(result, kind, *phrases):
    is_clear = result.get("error") == kind and all(phrase in result["message"] for phrase in phrases)
    check(is_clear, f"expected {kind} with {phrases}, got {result}")


def answer_with(status, headers, content):
    return lambda exchange: exchange.respond(status, headers, content)


def at_first(count, rule):
    """The rule for so many requests; the later ones are forwarded."""
    rules = iter([rule] * count)
    return lambda exchange: next(rules, Exchange.forward)(exchange)


def wrong_settings(directory, tenant, disk):
    cases = [
        ({"origin": f"http://127.0.0.1:{free_port()}"}, "unavailable", "cannot be reached"),
        ({"origin": tenant.server.admin_endpoint}, "unavailable", "S3 port"),
        ({"origin": f"https://127.0.0.1:{disk.s3.port}"}, "unavailable", "needs http://"),
        ({"access_key": "REVOKED"}, "denied", "gabion-sync login"),
        ({"secret_key": "wrong"}, "denied", "secret key"),
        ({"disk": "missing"}, "not_found", "does not exist"),
    ]
    for settings, kind, phrase in cases:
        with Driver(directory, disk, **settings) as driver:
            check_says(driver.ask("list"), kind, phrase)
    with Driver(directory, disk, environment=shifted_environment(DAY)) as driver:
        check("nodes" in driver.ask("list"), "a wrong clock is not corrected for")


def rights_and_quota(directory, tenant, disk):
    reader = tenant.user("reader").disk(disk.name)
    with Driver(directory, reader) as driver:
        check_says(driver.ask("list"), "denied", "not shared with you")
        disk.share("reader", user="reader")
        disk.put("shared", b"shared")
        driver.run(download(driver.nodes()["shared"]))
        jobs = driver.uploads({"small": b"x" * 1000, "large": noise(2 * MIB), "parts": bytes(65 * MIB)})
        for result in driver.attempt(*jobs):
            check_says(result, "denied", "read-only")
    tenant.admin("quota", "set", "--bucket", disk.name, "--bytes", "100")
    with Driver(directory, disk) as driver:
        for result in driver.attempt(*jobs):
            check_says(result, "exhausted", "quota")
        check(b"<Upload>" not in disk.s3.request("GET", f"/{disk.name}", [("uploads", "")]).body, "an upload holds the quota")


def proxies(directory, _tenant, disk):
    with Meddler(disk.s3.port) as proxy:
        variable = {"http_proxy": proxy.url}
        # The listing, and the check of the server's release.
        cases = [(variable, "", 2), ({**variable, "no_proxy": "127.0.0.1"}, "", 0), (variable, "none", 0), ({}, proxy.url, 2)]
        for environment, setting, count in cases:
            proxy.requests.clear()
            with Driver(directory, disk, environment, proxy=setting) as driver:
                driver.nodes()
            check_equal(len(proxy.requests), count, f"the requests through the proxy with {environment} and {setting!r}")


def other_answers(directory, _tenant, disk):
    disk.put("file", b"<html>")
    page = b"<html>"
    cases = [
        (answer_with(200, HTML, page), "sign-in page"),
        (answer_with(302, {"Location": "http://portal.example/\x9b"}, b""), "redirects to http://portal.example/?"),
        (answer_with(511, HTML, page), "sign-in page"),
        (answer_with(407, HTML, page), "proxy asks for a password"),
        (answer_with(404, {}, bytes(5 * MIB)), "larger than"),
        (answer_with(404, {f"x-{number}": "x" * 1000 for number in range(200)}, b""), "malformed"),
    ]
    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        jobs = [download(driver.nodes()["file"]) | {"digest": ""}, *driver.uploads({"small": b"x", "large": noise(2 * MIB)})]
        for proxy.rule, phrase in cases:
            for result in (driver.ask("list"), *driver.attempt(*jobs)):
                check_says(result, "unavailable", phrase)
        proxy.rule = answer_with(400, {}, json.dumps({"error": {"code": "X", "message": "\x1b[2J" + "x" * 9999}}).encode())
        message = driver.ask("list")["message"]
        check("\x1b" not in message and len(message) < 400, f"the server's text is shown as it is: {message!r}")


def size_limit(directory, _tenant, disk):
    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        proxy.rule = lambda exchange: exchange.respond(413, HTML, b"") if len(exchange.body) > MIB else exchange.forward()
        contents = {f"fits {number}": noise(300_000 + number) for number in range(6)}
        contents |= {"small": noise(MIB), "large": noise(2 * MIB)}
        *fitting, small, large = driver.attempt(*driver.uploads(contents))
        check_equal([result.get("error") for result in fitting], [None] * 6, "files that fit one by one")
        for result in (small, large):
            check_says(result, "too_large", "413", "client_max_body_size")


def lost_responses(directory, _tenant, disk):
    def lose(exchange):
        exchange.fetch()
        exchange.respond(502, HTML, b"")

    def fail_one(exchange):
        status, headers, content = exchange.fetch()
        document = json.loads(content)
        document["results"][0] = {"error": {"code": "SlowDown", "message": "Slow down.", "status": 503}}
        exchange.respond(status, headers, json.dumps(document).encode())

    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        for name, rule in (("lost", lose), ("dropped", Exchange.hang_up), ("busy", fail_one)):
            proxy.rule = at_first(2, rule)
            driver.run(driver.upload(name, b"x"))
            check_equal(len(disk.history(name)), 1, f"the versions of {name}")


def damaged_downloads(directory, _tenant, disk):
    data = noise(MIB)
    disk.put("file", data)

    def altered(change):
        def rule(exchange):
            status, headers, content = exchange.fetch()
            exchange.respond(status, headers, change(content))

        return rule

    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        job = download(driver.nodes()["file"])
        whole = disk.s3.get(disk.name, "file")

        def cut(exchange):
            exchange.respond(*exchange.fetch(), cut_at=200_000)

        def cut_damaged(exchange):
            exchange.respond(200, whole.headers, bytes(MIB), cut_at=1000)

        def ignore_range(exchange):
            exchange.respond(200, whole.headers, data, cut_at=None if "range" in exchange.headers else 1000)

        for proxy.rule in (cut, ignore_range):
            check(driver.downloaded(driver.run(job)[0]) == data, f"the download with {proxy.rule.__name__}")
        proxy.rule = altered(lambda content: content[:-1] + b"!")
        check_says(driver.attempt(job)[0], "corrupt", "digest")
        proxy.rule = altered(lambda content: content + b"!")
        check_says(driver.attempt(job)[0], "corrupt", "more than the size")
        rules = iter([cut_damaged, answer_with(404, HTML, b"")])
        proxy.rule = lambda exchange: next(rules, Exchange.forward)(exchange)
        check_equal(driver.error(job), "unavailable", "a download that leaves damaged bytes")
        check(driver.downloaded(driver.run(job)[0]) == data, "the download after damaged bytes were kept")


def server_away(directory, _tenant, disk):
    disk.put("file", b"x")
    with Meddler(disk.s3.port) as proxy, Driver(directory, disk, proxy=proxy.url) as driver:
        node, cursor = driver.nodes()["file"], driver.ask("list")["cursor"]
        proxy.rule = answer_with(502, HTML, b"")
        for result in driver.attempt(*(download(node) | {"node": driver.ask("new_id")} for _ in range(500))):
            check_says(result, "unavailable", "502")
        check(len(proxy.requests) < 200, f"500 jobs made {len(proxy.requests)} requests of a server that is away")
        wait_until(lambda: driver.ask("has_news", cursor=cursor), 30, "the feed reports the failure")
        check_says(driver.ask("changes", cursor=cursor), "unavailable", "502")
        wakes, proxy.rule = driver.count("wakes"), Exchange.forward
        wait_until(lambda: driver.count("wakes") > wakes, 60, "the engine hears that the server is back")
        check_equal(driver.ask("changes", cursor=cursor)["nodes"], [], "the changes")
        check(not driver.ask("has_news", cursor=cursor), "news after the failure is over")
        driver.run(download(node))


def private_authority(directory, disk):
    need("openssl")
    directory.mkdir()
    certificate, key = str(directory / "chain.pem"), str(directory / "key.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    with Server(directory / "server", drives=1, arguments=["--tls-certificate", certificate, "--tls-key", key]) as server:
        origin = f"https://127.0.0.1:{server.port}"
        cases = [
            (origin, certificate, "not_found", "does not exist"),
            (origin, "", "unavailable", "not trusted"),
            (origin, key + ".missing", "unavailable", "CA file"),
            (f"https://localhost:{server.port}", certificate, "unavailable", "not trusted"),
            (f"http://127.0.0.1:{server.port}", "", "unavailable", "https://"),
        ]
        for address, authority, kind, phrase in cases:
            credentials = {"access_key": ROOT.access_key, "secret_key": ROOT.secret_key}
            with Driver(directory, disk, origin=address, ca_file=authority, **credentials) as driver:
                check_says(driver.ask("list"), kind, phrase)


CASES = [wrong_settings, rights_and_quota, proxies, other_answers, size_limit, lost_responses, damaged_downloads, server_away]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        for case in CASES:
            say(case.__name__)
            disk = tenant.api.create(case.__name__.replace("_", "-"))
            case(directory / case.__name__, tenant, disk)
    private_authority(directory / "tls", disk)


if __name__ == "__main__":
    run_test(body)
