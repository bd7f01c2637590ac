"""GET content finds a file's bytes wherever they have gone, for those who may read them there."""

from disk_api import PREFIX, digest, failure
from disk_tenant import Tenant, allow, run_cases
from outcome import check, check_equal, run_test
from server import Server

GONE, DENIED = (404, "NoSuchVersion"), (403, "AccessDenied")


def source(disk, name):
    (node,) = [each for each in disk.pages("nodes", "nodes", locators="true") if each["name"] == name]
    return {"node": node["id"], **{member: node[member] for member in ("content", "digest", "locator", "name")}}


def read(disk, query):
    response = disk.call("GET", "content", **query)
    check(response.ok or b"secret" not in response.body, f"a refusal names a path: {response}")
    return response.body if response.ok else failure(response)


def follows_the_content(tenant, disk):
    disk.fill({"dir/": None, "dir/moved": b"first", "dir/kept": b"kept"})
    moved, kept = source(disk, "moved"), source(disk, "kept")
    for step, change in enumerate((lambda: disk.move("dir/moved", "dir/b"), lambda: disk.put("dir/b", b"second"),
                                   lambda: disk.move("dir/", "other/"), lambda: disk.delete("other/"),
                                   lambda: disk.mkdir("other"))):
        change()
        check_equal((read(disk, moved), read(disk, kept)), (b"first", b"kept"), f"the contents after step {step}")
    disk.must("DELETE", "trash", all="true")
    check_equal((read(disk, moved), read(disk, kept)), (GONE, GONE), "erased contents")


def ranges_and_bad_input(tenant, disk):
    disk.fill({"a": b"0123456789", "empty": b""})
    query = source(disk, "a")
    part, beyond, two = (disk.s3.request("GET", f"{PREFIX}/{disk.name}/content", query.items(), {"range": f"bytes={wanted}"})
                         for wanted in ("2-4", "10-", "0-1,5-6"))
    check_equal((part.status, part.body, part.headers["content-range"]), (206, b"234", "bytes 2-4/10"), "a range")
    check_equal((beyond.status, two.status, read(disk, source(disk, "empty"))), (416, 416, b""), "other ranges")
    for change in ({"digest": digest(b"other")}, {"content": "nonsense"}):
        check_equal(read(disk, query | change), GONE, str(change))
    for change in ({"node": "x"}, {"content": None}, {"digest": "x"}, {"locator": None}):
        check_equal(read(disk, query | change)[0], 400, str(change))
    check_equal(read(disk, query | {"name": "a/b"}), (409, "InvalidName"), "a path as the name")
    disk.put("a", b"later")
    check_equal(read(disk, query | {"locator": None, "name": None}), b"0123456789", "an earlier content without a locator")


def denials(tenant, disk):
    disk.fill({"secret/": None, "a": b"a", "b": b"b"})
    a, b = source(disk, "a"), source(disk, "b")
    user = tenant.user("denied", allow("s3:GetObject*", f"{disk.name}/secret/*", Effect="Deny"),
                       allow("s3:GetObjectVersion", f"{disk.name}/b", Effect="Deny")).disk(disk.name)
    check_equal(read(user, a), DENIED, "before the user is a member")
    disk.share("reader", user="denied")
    check_equal((read(user, a), read(user, b)), (b"a", b"b"), "what a member reads")
    disk.put("b", b"later")
    check_equal(read(user, b), DENIED, "a version under a Deny")
    for change in (lambda: disk.move("a", "secret/a"), lambda: disk.delete("secret/"), lambda: disk.mkdir("secret")):
        change()
        check_equal((read(user, a), read(user, a | {"node": b["node"]})), (DENIED, DENIED), "content under a Deny")


def shares(tenant, disk):
    disk.fill({"top/": None, "top/a": b"earlier", "top/b": b"b", "top/c": b"c", "secret": b"outside"})
    earlier, outside = source(disk, "a"), source(disk, "secret")
    disk.put("top/a", b"a")
    api = tenant.user("member")
    disk.share("reader", user="member", path="top")
    (share,) = [api.disk(each["name"]) for each in api.disks() if each.get("shared")]
    a, b, c = (source(share, name) for name in "abc")
    disk.put("top/a", b"later")
    disk.delete("top/b")
    check_equal([read(share, each) for each in (a, b, c)], [b"a", b"b", b"c"], "the member's versions, trash and files")
    disk.move("top/c", "secret c")
    for hidden in (earlier, outside, outside | {"node": a["node"]}, c):
        check_equal(read(share, hidden), GONE, f"what the member may not see: {hidden}")
    disk.must("DELETE", "members", user="member", path="top")
    check(read(share, a)[0] in (403, 404), "a former member reads")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), [follows_the_content, ranges_and_bad_input, denials, shares])


if __name__ == "__main__":
    run_test(body)
