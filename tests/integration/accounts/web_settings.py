"""Staying signed in, and a tenant's name and logo."""

import base64
from urllib.parse import urlsplit

from browser import PASSWORD, key_of
from console_api import Console
from disk_tenant import Tenant
from outcome import check, check_equal, run_test
from pictures import RED, png
from s3 import S3
from server import Server
from shifted import DAY, SharedShift

HOUR = 3600


def signed_in(tenant, **fields):
    console = Console(tenant.server.admin_port)
    response = console.sign_in(**{"tenant": tenant.name, "user": "ann", "password": PASSWORD, **fields})
    check(response.ok, f"signing in: {response}")
    console.stays = "Max-Age=2592000" in response.headers["set-cookie"]
    return console


def data_url(data, kind="png"):
    return f"data:image/{kind};base64,{base64.b64encode(data).decode()}"


def brand(acme, strict):
    root, wanted = signed_in(acme, **key_of(acme.root)), {"name": "Acme 公司", "logo": data_url(png(RED))}
    root.must("PUT", "organization", wanted)
    logos = (data_url(b"<svg/>"), data_url(b"<svg/>", "svg+xml"), "javascript:1", data_url(png(RED) + bytes(24 << 10)))
    for bad in (*({"logo": logo} for logo in logos), {"name": "a\nb"}, {"name": "x", "color": "red"}, {"stay_signed_in": "no"}):
        check_equal(root.send("PUT", "organization", bad).status, 400, f"the settings {str(bad)[:50]}")
    ann = signed_in(acme)
    check_equal(ann.send("PUT", "organization", {"name": "Mine"}).status, 403, "a change by a user")
    check_equal(ann.must("GET", "session")["organization"], wanted | {"stay_signed_in": True}, "the settings")
    check_equal(signed_in(strict).must("GET", "session")["organization"]["name"], "", "the name of another tenant")
    check("organization" not in Console(acme.server.admin_port).must("GET", "session"), "the sign-in page names a tenant")


def sessions(acme, strict, clock):
    revoked = signed_in(acme, stay=True)
    own = next(each["id"] for each in revoked.must("GET", "sessions")["sessions"] if each["current"])
    short, long, forbidden = signed_in(acme), signed_in(acme, stay=True), signed_in(strict, stay=True)
    root = signed_in(strict, stay=True, **key_of(strict.root))
    short.must("POST", "sessions/end", {"id": own})
    clock.set(11 * HOUR)
    urls = [urlsplit(each.presign("download", "bucket", "key", seconds=12 * HOUR)) for each in (long, forbidden)]
    root.must("PUT", "organization", {"stay_signed_in": False})
    consoles = [long, revoked, forbidden, short, root, signed_in(strict, stay=True)]
    check_equal([each.stays for each in consoles], [True] * 3 + [False] * 3, "the cookies that outlive the browser")
    root.must("PUT", "organization", {"stay_signed_in": True})  # what was ended stays ended
    clock.set(13 * HOUR)
    answers = [S3(url.hostname, url.port, None).send("GET", f"{url.path}?{url.query}", {"host": url.netloc}) for url in urls]
    check_equal([each.error_code() for each in answers], ["NoSuchBucket", "AccessDenied"], "the URLs that the sessions signed")
    clock.set(29 * DAY)
    check_equal([bool(each.session()) for each in consoles], [True] + [False] * 5, "the sessions after 29 days")
    long.must("GET", "disk/disks")
    clock.set(31 * DAY)
    check_equal(long.session(), None, "the session after 31 days")


def body(directory):
    clock, server = SharedShift(directory / "clock"), Server(directory / "server", drives=1)
    server.environment |= clock.environment
    with server:
        tenants = Tenant(server, "acme"), Tenant(server, "strict")
        for tenant in tenants:
            tenant.user("ann")
            tenant.set_password("ann", PASSWORD)
        brand(*tenants)
        sessions(*tenants, clock)


run_test(body)
