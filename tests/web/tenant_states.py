"""The web application of a tenant that is read-only or suspended, its bill, and the limits that the operator has set."""

from browser import key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server

PRICES = """
currency = "JPY"
issuer = "Example Hosting"
[storage]
STANDARD = 3
[requests]
write = 1234.5
"""


def body(directory):
    prices = directory / "prices.toml"
    prices.write_text(PRICES)
    with Server(directory / "server", drives=1, arguments=["--usage-prices", str(prices)]) as server:
        tenant = Tenant(server, "acme")
        run_script(server, "tenant_states", boss=key_of(tenant.root), alice=person(tenant, "alice"))


run_test(body)
