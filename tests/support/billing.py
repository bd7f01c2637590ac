"""A server at a date that the test sets, and a billing system's client of its admin API."""

import itertools
import json
import time
from datetime import datetime, timezone

from outcome import check_equal, wait_until
from s3 import EMPTY_SHA256, S3
from server import ROOT
from shifted import SharedShift


class SetClock(SharedShift):
    """Times are seconds since 1970."""

    def __init__(self, path, at):
        super().__init__(path)
        self.move_to(at)

    def now(self):
        return time.time() + self.seconds

    def move_to(self, at):
        self.set(round(at - time.time()))

    def govern(self, server):
        server.environment.update(self.environment)
        server.admin_environment = self.environment
        return server


class SigningClient(S3):
    """Signs with the time of a SetClock."""

    def __init__(self, port, credentials, clock):
        super().__init__("127.0.0.1", port, credentials, timeout=120)
        self.clock = clock

    def clone(self):
        return SigningClient(self.port, self.credentials, self.clock)

    def head_of(self, method, path, query=(), headers=None, payload_hash=EMPTY_SHA256, when=None):
        when = when or datetime.fromtimestamp(self.clock.now(), timezone.utc)
        return super().head_of(method, path, query, headers, payload_hash, when)


class AdminApi(SigningClient):
    nonces = itertools.count()

    def __init__(self, server, clock, credentials=ROOT, on_s3_port=False):
        super().__init__(server.port if on_s3_port else server.admin_port, credentials, clock)
        self.prefix = "/_account/admin/v1/" if on_s3_port else "/admin/v1/"

    def post(self, route, body):
        return self.request("POST", self.prefix + route, [("nonce", str(next(self.nonces)))], body=json.dumps(body).encode())

    def must(self, route, body):
        response = self.post(route, body)
        check_equal(response.status, 200, f"{route} {body}: {response}")
        return json.loads(response.body)

    def usage(self, tenant, query):
        """Of all tenants if `tenant` is None."""
        return self.must(f"tenants/{tenant}/usage" if tenant else "usage", query)

    def usage_pages(self, tenant, query):
        while True:
            page = self.usage(tenant, query)
            yield page
            if "next" not in page:
                return
            query = query | {"after": page["next"]}

    def bill(self, tenant, month):
        return self.must(f"tenants/{tenant}/bill", {"month": month})


def wait_recorded(server, since=1):
    """Waits until the server has saved its counts and the storage of its hour: after its start, or after the time `since`."""
    metric = 'gabion_task_last_success_timestamp_seconds{task="usage"}'
    wait_until(lambda: server.metrics()[metric] >= since, 120, "the server records the usage", step=0.05)
