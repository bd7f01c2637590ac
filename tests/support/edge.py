"""Edge caches: Debian's nginx with the file that `gabion admin edge add` prints. Only addresses and paths are changed."""

import os
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from nginx import TEMPORARY_PATHS
from operator_cli import admin, admin_json
from outcome import at_end, check, check_equal, wait_until
from s3 import S3
from server import alive, children, free_port, port_answers


def add_edge(server, name, tenant, *more, origin=None, address="127.0.0.0/24"):
    """The nginx configuration of a new edge."""
    return admin(server, "edge", "add", name, "--tenant", tenant, "--address", address, "--origin", origin or server.endpoint,
                 *more).stdout


def listed(server, name):
    (edge,) = [each for each in admin_json(server, "edge", "ls")["items"] if each["name"] == name]
    return edge


def served(response, body, cache):
    """`cache` is HIT, MISS, or None for a response that passed the cache by."""
    check(response.ok, f"expected a download, got {response}")
    check(response.body == body, f"the body has {len(response.body)} other bytes")
    check_equal(response.headers.get("x-gabion-cache"), cache, "the cache's part")
    return response


def cached(download, body):
    """Checks that a download is fetched once. Returns the hit."""
    served(download(), body, "MISS")
    return served(download(), body, "HIT")


def at_once(clients, bucket, key):
    with ThreadPoolExecutor(len(clients)) as pool:
        return list(pool.map(lambda s3: s3.get(bucket, key), clients))


class Edge:
    """One machine, which connects from `address`. Its certificate, if it needs one, is in the parent of `directory`."""

    def __init__(self, directory, site, address="127.0.0.1", more=""):
        directory.mkdir(parents=True, exist_ok=True)
        self.directory, self.cache, self.port = directory, directory / "cache", free_port()
        self.endpoint, self.process = f"http://127.0.0.1:{self.port}", None
        site = re.sub(r"listen \d+ ", f"listen 127.0.0.1:{self.port} ", site, count=1)
        site = re.sub(r"listen (\d+) ", rf"listen {address}:\1 ", site)
        site = site.replace("/var/cache/gabion-edge", str(self.cache)).replace("/etc/gabion/tls", str(directory.parent))
        site = site.replace("/var/log/nginx", str(directory))
        site = site.replace("/etc/ssl/certs/ca-certificates.crt", f"{directory.parent}/chain.pem")
        (directory / "nginx.conf").write_text(
            f"daemon off; pid pid; error_log error.log; {'user root;' if os.geteuid() == 0 else ''} events {{}}\n"
            f"http {{ access_log off; gzip on; proxy_bind {address}; {TEMPORARY_PATHS}\n{site}\n{more}\n}}")
        at_end.append(self.kill)
        self.start()

    def start(self):
        command = ["/usr/sbin/nginx", "-e", "stderr", "-p", self.directory, "-c", "nginx.conf"]
        (self.directory / "pid").unlink(missing_ok=True)
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True)

        def listening():
            check(self.process.poll() is None, "nginx rejected its configuration")
            return (self.directory / "pid").exists() and port_answers(self.port)

        wait_until(listening, 30, "nginx listens")

    def signal(self, number):
        os.killpg(self.process.pid, number)

    def kill(self):
        if self.process.poll() is None:
            workers = children(self.process.pid)
            self.signal(signal.SIGKILL)
            self.process.wait()
            wait_until(lambda: not any(map(alive, workers)), 30, "nginx's workers end")

    def s3(self, credentials, **more):
        return S3("127.0.0.1", self.port, credentials, timeout=120, **more)

    def files(self):
        return list(self.cache.glob("*/*/*"))


def two_machines(site, *more, origin):
    addresses, port = ["127.0.0.2", "127.0.0.3"], free_port()
    peers = ",".join(f"{address}:{port}" for address in addresses)
    text = add_edge(site.server, f"{site.name}-pair", site.name, "--peer", peers, *more, origin=origin, address="127.0.0.2/31")
    return text, [Edge(site.directory / address, text, address) for address in addresses]
