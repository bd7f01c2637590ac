"""Swift's archive extraction and bulk deletion: formats, hostile archives, reports, rights and quotas."""

import bz2
import json
import tarfile
import xml.etree.ElementTree as ET

from outcome import check, check_equal, run_test, say
from payload import stream
from server import Server
from swift_api import Account
from swift_archives import archive, delete, extract
from tenancy import Admin

FILES = {"a.txt": b"one", "empty": b"", "ä/" + "long" * 20 + "/" + "name" * 20: b"two", "large": stream(1, 3_000_000)}


def formats(account):
    for compression, tar_format in (("", tarfile.USTAR_FORMAT), ("gz", tarfile.GNU_FORMAT), ("bz2", tarfile.PAX_FORMAT)):
        kind = f"tar.{compression}".rstrip(".")
        report = extract(account, f"{kind}/below", iter([archive(FILES, compression, tar_format)]), kind)
        check_equal(report, {"Number Files Created": 4, "Response Status": "201 Created", "Response Body": "", "Errors": []}, kind)
        check_equal({name: account.must("GET", f"{kind}/{name}").body for name in account.names(kind)},
                    {f"below/{name}": content for name, content in FILES.items()}, f"the content of {kind}")
    attributes = {"SCHILY.xattr.user.mime_type": "text/x-note", "SCHILY.xattr.user.meta.color": "red"}
    report = extract(account, "", archive({"./one/a": b"1", "two/b/c": b"2", "loose": b"3"}, attributes=attributes))
    check_equal((report["Number Files Created"], account.names("one"), account.names("two")), (2, ["a"], ["b/c"]), "containers")
    headers = account.must("HEAD", "one/a").headers
    check_equal((headers["content-type"], headers["x-object-meta-color"]), ("text/x-note", "red"), "extended attributes")
    say("formats")


def hostile(account):
    before = account.names()
    report = extract(account, "jail", archive({"../one/a": b"x", "/one/a": b"x", "d/../../one/a": b"x", "n" * 2000: b"x"}))
    check_equal((report["Response Status"], len(report["Errors"])), ("400 Bad Request", 3), "names that leave the container")
    check_equal((account.names("jail"), account.must("GET", "one/a").body), (["one/a"], b"1"), "what they wrote")
    report = extract(account, "jail", archive({"h": b"x"}, attributes={"SCHILY.xattr.user.meta.a": "b\r\nSet-Cookie: c"}))
    check_equal(report["Errors"], [["jail/h", "400 Bad Request"]], "an attribute with a line break")
    for kind, data, cause in [("tar", archive({"cut": FILES["large"]})[:2_000_000], "truncated"), ("tar", b"x" * 512, "not a tar"),
                              ("tar", b"", "truncated"), ("tar.gz", archive(FILES)[:2000], "gzip data is damaged"),
                              ("tar.bz2", bz2.compress(bytes(1 << 20)) * 500, "expands more than")]:
        report = extract(account, "jail", data, kind)
        check(cause in report["Response Body"] and report["Response Status"][0] == "4", f"{cause}: {report}")
    check_equal(account.request("PUT", "jail", body=b"", query="extract-archive=zip").status, 400, "an unknown format")
    check_equal((account.names("jail"), sorted(account.names())), (["one/a"], sorted([*before, "jail"])), "what is left")
    account.must("PUT", "small", {"X-Container-Meta-Quota-Bytes": "1000"})
    report = extract(account, "small", archive({"large": FILES["large"], "fits": b"1"}))
    check_equal(([error[1][:3] for error in report["Errors"]], account.names("small")), (["413"], ["fits"]), "a quota")
    say("hostile archives")


def deletions(account, reader):
    names = [f"many/{number} ä" for number in range(100)]
    extract(account, "", archive(dict.fromkeys(names, b"x")))
    check_equal(account.anonymous().request("POST", body=b"many/1", query="bulk-delete").status, 401, "without a token")
    report = json.loads(delete(reader, names[:1]))
    check_equal((report["Number Deleted"], report["Errors"]), (0, [["many/0%20%C3%A4", "403 Forbidden"]]), "without the right")
    report = json.loads(delete(account, ["many", *names, "many/missing", "one"]))
    check_equal(report, {"Number Deleted": 101, "Number Not Found": 1, "Response Status": "400 Bad Request", "Response Body": "",
                         "Errors": [["one", "409 Conflict"]]}, "objects with their container")
    check_equal(account.request("HEAD", "many").status, 404, "the container afterwards")
    check_equal(ET.fromstring(delete(account, ["/one/a"], "text/xml")).findtext("number_deleted"), "1", "a report in XML")
    check(b"Maximum Bulk Deletes" in delete(account, ["two/b/c"] * 10_001, "text/plain"), "too many names are accepted")
    check_equal(account.names("two"), ["b/c"], "a refused list deletes nothing")
    say("deletions")


def body(directory):
    with Server(directory, drives=1) as server:
        admin = Admin(server)
        admin.run("user", "create", "reader")
        admin.run("policy", "attach", "AmazonS3ReadOnlyAccess", "--user", "reader")
        account = Account.of(server)
        formats(account)
        hostile(account)
        deletions(account, Account.of(server, admin.key("key", "create", "reader")))


if __name__ == "__main__":
    run_test(body)
