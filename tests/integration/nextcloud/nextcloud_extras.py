"""Thumbnails, the trash, versions, favorites, search and links, with the requests that Nextcloud's apps make for them.
The user sees its home, a team disk as a reader with a Deny, a shared folder and a shared file. No response may name what is
in a folder "secret", which is hidden from it."""

import json
import re
import urllib.parse
import xml.etree.ElementTree as ET
from datetime import datetime, timedelta, timezone
from email.utils import parsedate_to_datetime

from company import deny
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from link_visitor import Visitor, new_link
from nextcloud_api import ANDROID, DESKTOP, IOS, SPACES, App, entries, propfind_body
from outcome import check, check_equal, run_test, say
from pictures import BLUE, RED, png, shown
from s3 import S3
from server import Server

DAV = "/_nc/remote.php/dav"
SHARES = "/_nc/ocs/v2.php/apps/files_sharing/api/v1/shares"
XMLNS = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in SPACES.items())
SELECTED = "<d:prop><d:resourcetype/><d:getlastmodified/><oc:id/><oc:fileid/><oc:favorite/><oc:permissions/></d:prop>"
TRASH_PROPERTIES = ("d:resourcetype", "d:getcontenttype", "d:getcontentlength", "oc:size", "oc:id", "nc:trashbin-filename",
                    "nc:trashbin-original-location", "nc:trashbin-deletion-time")
FORM = {"content-type": "application/x-www-form-urlencoded", "ocs-apirequest": "true"}
LOCK = b'<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'
PASSWORD = "A long password, 1"
RESULTS_MAX = 10_000


class Watched(App):
    def send(self, method, target, headers=None, body=b""):
        response = super().send(method, target, headers, body)
        check(not re.search(rb"secret(/[^<]|\.png)", response.body), f"{method} {target} reveals {response.body[:2000]}")
        return response


class Scene:
    def __init__(self, tenant, name):
        self.tenant, self.team, self.other = tenant, tenant.api.create(f"{name}-team"), tenant.api.create(f"{name}-other")
        self.team.must("PUT", "settings", {"title": "Team"})
        self.team.fill({"open/red.png": png(), "secret/red.png": png(), "unread/red.png": png()})
        self.other.fill({"secret/Plans/sub/plan.txt": b"plan", "secret/blue.png": png(BLUE), "secret/red secret.png": png()})
        listing = ["s3:ListBucket", "s3:ListBucketVersions"]
        self.api = tenant.user(name, deny("s3:*", f"{self.team.name}/secret/*"),
                               deny(["s3:GetObject", "s3:GetObjectVersion"], f"{self.team.name}/unread/*"),
                               deny(listing, self.team.name, Condition={"StringLike": {"s3:prefix": "secret/*"}}))
        self.team.share("reader", user=name)
        for path in ("secret/Plans", "secret/blue.png"):
            self.other.share("editor", user=name, path=path)
        (self.home,) = [self.api.disk(each["name"]) for each in self.api.disks() if each["home"]]
        tenant.set_password(name, PASSWORD)
        device = DiskApi(self.api.s3).log_in(name, PASSWORD, "phone", tenant=tenant.name)
        connection = S3("127.0.0.1", tenant.server.port, device)
        self.android, self.ios, self.desktop = (Watched(connection, name, headers) for headers in (ANDROID, IOS, DESKTOP))

    def id_of(self, path):
        return self.android.entry(path)["oc:fileid"]

    def hidden_id(self, disk, path):
        """As the owner of the disks sees it."""
        return App(self.tenant.api.s3, "root").entry(f"{'Team' if disk is self.team else disk.name}/{path}")["oc:fileid"]


def capabilities(app):
    return app.ocs("GET", "cloud/capabilities")[1]["data"]["capabilities"]


def thumbnails(scene):
    scene.home.fill({"a b+c.png": png(), "text.txt": b"text", "broken.jpg": b"no picture"})

    def by_id(number, side=256):
        return scene.android.send("GET", f"/_nc/index.php/core/preview?fileId={number}&x={side}&y={side}&a=1&mode=cover")

    for path, color in {"a b+c.png": RED, "Team/open/red.png": RED, "blue.png": BLUE}.items():
        number, quoted = scene.id_of(path), urllib.parse.quote(path)
        check_equal(shown(by_id(number)), (360, 360, color), f"the tile of {path}")
        check_equal(shown(by_id(number, 1024)), (640, 480, color), f"the whole picture {path}")
        for route in (f"core/preview.png?file=/{quoted}&x=64&y=64", f"apps/files/api/v1/thumbnail/150/150/{quoted}"):
            check_equal(shown(scene.desktop.send("GET", f"/_nc/index.php/{route}")), (360, 360, color), route)
    refused = [scene.id_of("text.txt"), scene.id_of("broken.jpg"), scene.id_of("Plans/sub"), "x", 5,
               scene.hidden_id(scene.other, "secret/red secret.png"), scene.hidden_id(scene.team, "secret/red.png"),
               scene.id_of("Team/unread/red.png")]
    check_equal([by_id(number).status for number in refused], [404] * 6 + [403] * 2, "files without a thumbnail")
    listed = scene.ios.list("", 1, ["nc:has-preview"]) | scene.ios.list("Team/unread", 1, ["nc:has-preview"])
    check_equal({path for path, each in listed.items() if each["nc:has-preview"] == "true"},
                {"a b+c.png", "broken.jpg", "blue.png"}, "nc:has-preview")


def trash(scene):
    app, base = scene.android, f"{DAV}/trashbin/{scene.android.user}"

    def listed(href=f"{base}/trash/"):
        """The URL and the properties of each item, by its former path. The apps skip the first response."""
        _, *items = entries(app.send("PROPFIND", href, {"depth": "1"}, propfind_body(TRASH_PROPERTIES)), "").items()
        return {each["nc:trashbin-original-location"]: (urllib.parse.quote(url), each) for url, each in items}

    def restore(url):
        return app.send("MOVE", url, {"destination": f"http://127.0.0.1{base}/restore/name", "overwrite": "T"}).status

    scene.home.fill({"R&D ü.txt": b"first", "dir/a": b"a", "dir/in/b": b"b", "dir/earlier": b"e"})
    file_id = app.entry("R&D ü.txt")["oc:id"]
    for path in ("R&D ü.txt", "dir/earlier", "dir", "Plans/sub/plan.txt"):
        succeeds(app.request("DELETE", path))
    for disk, path in ((scene.team, "open/red.png"), (scene.team, "secret/red.png"), (scene.other, "secret/red secret.png")):
        disk.delete(path)
    items = listed()
    check_equal(set(items), {"R&D ü.txt", "dir", "dir/earlier", "Plans/sub/plan.txt", "Team/open/red.png"}, "the trash")
    url, item = items["R&D ü.txt"]
    check_equal((item["nc:trashbin-filename"], item["oc:size"], item["oc:id"]), ("R&D ü.txt", "5", file_id), "a deleted file")
    (known,) = [each["deleted_at"] for each in scene.home.trash() if each["path"] == "R&D ü.txt"]
    check_equal(int(item["nc:trashbin-deletion-time"]), int(datetime.fromisoformat(known).timestamp()), "its time of deletion")
    check_equal([app.send("DELETE", each).status for each in (url, f"{base}/trash")], [403, 403], "erasing")
    check_equal(app.send("MOVE", url, {"destination": app.url("elsewhere")}).status, 400, "a restore to another place")
    check_equal(restore(items["Team/open/red.png"][0]), 403, "a reader's restore")

    succeeds(app.request("PUT", "R&D ü.txt", body=b"second"))
    inside = listed(items["dir"][0])
    check_equal(set(inside), {"dir/a", "dir/in"}, "what was deleted with a folder")
    check_equal(restore(items["dir"][0] + "earlier"), 404, "a restore through the wrong item")
    check_equal([restore(each) for each in (url, url, items["dir"][0], items["Plans/sub/plan.txt"][0])], [201, 404, 201, 201],
                "the restores")
    check_equal({path: data for path, data in scene.home.contents().items() if data},
                {"R&D ü.txt": b"second", "R&D ü (restored).txt": b"first", "dir/a": b"a", "dir/in/b": b"b"}, "the home")
    check_equal(scene.other.read("secret/Plans/sub/plan.txt"), b"plan", "a restored file in a share")
    succeeds(app.request("DELETE", "dir"))
    check_equal(restore(items["dir"][0]), 404, "the name of an earlier deletion")
    check_equal(restore(listed(listed(listed()["dir"][0])["dir/in"][0])["dir/in/b"][0]), 201, "a restore of one file of a folder")
    check_equal(list(scene.home.walk("dir")), ["dir/in/", "dir/in/b"], "the folder after that")
    check_equal([capabilities(app)["files"][name] for name in ("undelete", "delete_from_trash")], [True, False], "capabilities")


def versions(scene):
    app, base = scene.android, f"{DAV}/versions/{scene.android.user}"

    def listed(path):
        """The URLs, as Android makes them from the times."""
        href = f"{base}/versions/{scene.id_of(path)}"
        body = propfind_body(["d:resourcetype", "d:getcontenttype", "d:getcontentlength", "d:getlastmodified", "oc:id"])
        _, *found = entries(app.send("PROPFIND", href, {"depth": "1"}, body), "").items()
        urls = [f"{href}/{int(parsedate_to_datetime(each['d:getlastmodified']).timestamp())}" for _, each in found]
        check_equal(urls, [url for url, _ in found], "the names of the versions")
        return urls

    def restore(url):
        return app.send("MOVE", url, {"destination": f"http://127.0.0.1{base}/restore/1", "overwrite": "T"}).status

    scene.other.put("secret/Plans/sub/plan.txt", b"newer plan")
    for path in ("draft.txt", "Plans/draft.txt"):
        for text in (b"one", b"two", b"three", b"four"):
            succeeds(app.request("PUT", path, {"x-oc-mtime": "1700000000"}, text))
        urls, number = listed(path), scene.id_of(path)
        check_equal([app.send("GET", url).body for url in urls], [b"three", b"two", b"one"], f"the versions of {path}")
        check_equal(restore(urls[1]), 204, "a restore")
        check_equal((app.request("GET", path).body, scene.id_of(path)), (b"two", number), "the file after it")
        check_equal((app.send("GET", listed(path)[0]).body, listed(path)[1:]), (b"four", urls), "the versions after it")
    check_equal([app.send("DELETE", urls[0]).status, restore(urls[0] + "0")], [403, 404], "erasing, and an unknown version")
    succeeds(Dav(scene.other.s3, scene.other.name).request("LOCK", "secret/Plans/draft.txt", body=LOCK))
    check_equal((restore(urls[0]), app.request("GET", "Plans/draft.txt").body), (423, b"two"), "a restore of a locked file")
    succeeds(app.request("PUT", "blue.png", body=b"edited"))
    check_equal((restore(listed("blue.png")[0]), scene.other.read("secret/blue.png")), (204, png(BLUE)), "a shared file")
    for folder in ("open", "unread", "secret"):
        scene.team.put(f"{folder}/red.png", b"newer")
    (readable,), (unreadable,) = listed("Team/open/red.png"), listed("Team/unread/red.png")
    check_equal((app.send("GET", readable).body, restore(readable)), (png(), 403), "a reader's download and restore")
    hidden = app.send("PROPFIND", f"{base}/versions/{scene.hidden_id(scene.team, 'secret/red.png')}")
    check_equal([app.send("GET", unreadable).status, hidden.status], [403, 403], "versions under a Deny")


def compare(operator, name, literal):
    return f"<d:{operator}><d:prop><{name}/></d:prop><d:literal>{literal}</d:literal></d:{operator}>"


def try_search(app, where, scope="", more="<d:orderby/>"):
    body = (f'<?xml version="1.0"?><d:searchrequest {XMLNS}><d:basicsearch><!-- as iOS --><d:select>{SELECTED}</d:select><d:from>'
            f"<d:scope><d:href>/files/{app.user}{scope}</d:href><d:depth>infinity</d:depth></d:scope></d:from>"
            f"<d:where>{where}</d:where>{more}</d:basicsearch></d:searchrequest>")
    return app.send("SEARCH", DAV, {"content-type": "text/xml"}, body.encode())


def found_by(app, *arguments, **more):
    return list(entries(try_search(app, *arguments, **more), app.files))


def favorites(scene):
    def patch(path, update):
        return scene.ios.request("PROPPATCH", path, body=f"<d:propertyupdate {XMLNS}>{update}</d:propertyupdate>".encode()).status

    def mark(path, value=1, more=""):
        return patch(path, f"<d:set><d:prop><oc:favorite>{value}</oc:favorite>{more}</d:prop></d:set>")

    def check_marked(expected):
        report = f"<oc:filter-files {XMLNS}>{SELECTED}<oc:filter-rules><oc:favorite>1</oc:favorite></oc:filter-rules>"
        reported = entries(scene.ios.request("REPORT", "", body=f"{report}</oc:filter-files>".encode()), scene.ios.files)
        check_equal({path: each["oc:favorite"] for path, each in reported.items()}, dict.fromkeys(expected, "1"), "iOS's report")
        check_equal(set(found_by(scene.android, compare("eq", "oc:favorite", "yes"))), expected, "Android's search")
        listed = {path for folder in ("", "Team/open", "Plans")
                  for path, each in scene.ios.list(folder, 1, ["oc:favorite"]).items() if each["oc:favorite"] == "1"}
        check_equal(listed, expected, "the favorites in listings")

    scene.home.fill({"a": b"a", "b": b"b"})
    scene.home.must("PUT", "favorites", path="b")
    marked = {"a", "Team/open/red.png", "Plans/sub/", "blue.png"}
    check_equal({mark(path) for path in marked}, {207}, "marking")
    check_marked(marked | {"b"})
    in_web = {entry["path"] for each in scene.api.disks()
              for entry in scene.api.disk(each["name"]).must("GET", "favorites")["entries"]}
    check_equal(in_web, {"a", "b", "open/red.png", "sub/", "blue.png"}, "the favorites in the disk API")
    check_equal([mark("Team"), mark("none"), mark("Team/secret/red.png"), mark("a", 0, "<nc:x/>")], [403, 404, 403, 400],
                "refusals")
    check_equal([mark("a", 0), patch("b", "<d:remove><d:prop><oc:favorite/></d:prop></d:remove>")], [207, 207], "unmarking")
    scene.team.move("open/red.png", "secret/moved.png")
    check_marked({"Plans/sub/", "blue.png"})
    other = "<d:set><d:prop><nc:other>1</nc:other></d:prop></d:set>"
    check_equal([patch("a", other), patch("Team/unread/red.png", other)], [207, 403], "another property")


def search(scene):
    app = scene.android
    check("SEARCH" in app.send("OPTIONS", DAV).headers["allow"].split(", "), "OPTIONS does not name SEARCH")
    succeeds(app.request("MKCOL", "Red things"))
    times = {"Red things/old.jpg": 1000, "Red things/film.mp4": 3000, "Plans/new.jpg": 2000, "RED #1.txt": 2500}
    for path, time in times.items():
        succeeds(app.request("PUT", path, {"x-oc-mtime": str(time)}, b"x"))
    named = compare("like", "d:displayname", "%red%")
    reds = {"Red things/", "RED #1.txt", "Team/open/red.png", "Team/unread/red.png"}
    check_equal(set(found_by(app, named)), reds, "a search by name")
    check_equal(found_by(app, f"<d:and><d:is-collection/>{named}</d:and>"), ["Red things/"], "a search for folders")
    check_equal(found_by(app, named, "/Team/open"), ["Team/open/red.png"], "a search in a folder")
    for path in ("RED #1.txt", "Plans/sub/", "blue.png"):
        check_equal(found_by(app, compare("eq", "oc:fileid", scene.id_of(path))), [path], "a search by id")
    check_equal(found_by(app, compare("eq", "oc:fileid", scene.hidden_id(scene.team, "secret/red.png"))), [], "a hidden id")

    def newest(count):
        order = "<d:order><d:prop><d:getlastmodified/></d:prop><d:descending/></d:order>"
        return f"<d:orderby>{order}</d:orderby><d:limit><d:nresults>{count}</d:nresults></d:limit>"

    def between(first, last, equal=""):
        return compare(f"gt{equal}", "d:getlastmodified", first) + compare(f"lt{equal}", "d:getlastmodified", last)

    media = f"<d:or>{compare('like', 'd:getcontenttype', 'image/%')}{compare('like', 'd:getcontenttype', 'video/%%')}</d:or>"
    check_equal(found_by(app, f"<d:and>{between(0, 5000)}{media}</d:and>", more=newest(2)),
                ["Red things/film.mp4", "Plans/new.jpg"], "Android's first page of media")
    check_equal(found_by(app, f"<d:and>{between(0, 2000)}{media}</d:and>", more=newest(2)), ["Red things/old.jpg"], "its second")
    always = between("0001-01-01T00:00:00Z", "4001-01-01T01:00:00+01:00", "e")
    check_equal(set(found_by(scene.ios, f"<d:and>{media}<d:and>{always}</d:and></d:and>", more=newest(100000))),
                {*list(times)[:3], "Team/open/red.png", "Team/unread/red.png", "blue.png"}, "iOS's media")
    files = f"<d:not>{compare('eq', 'd:getcontenttype', 'httpd/unix-directory')}</d:not>{compare('eq', 'oc:size', 0)}"
    check_equal(found_by(scene.ios, f"<d:and><d:or>{files}</d:or></d:and>", "/Red things", newest(100)),
                ["Red things/film.mp4", "Red things/old.jpg"], "iOS's recent files")
    unsupported = [f"<d:not>{named}</d:not>", f"<d:and>{named}{named}</d:and>", compare("eq", "oc:owner-id", "ann"), "",
                   compare("like", "d:displayname", "red%"), compare("gt", "d:getlastmodified", "soon"),
                   f"<d:or>{'<d:is-collection/>' * 40}</d:or>"]
    check_equal({try_search(app, where).status for where in unsupported}, {400}, "unsupported conditions")
    check_equal(try_search(app, named, more=newest(1).replace("descending", "ascending")).status, 400, "another order")

    check_equal(app.ocs("GET", "search/providers")[1]["data"], [{"id": "files", "name": "Files", "order": 1}], "the providers")
    first = app.ocs("GET", "search/providers/files/search?term=red&limit=3")[1]["data"]
    second = app.ocs("GET", f"search/providers/files/search?term=red&limit=3&cursor={first['cursor']}")[1]["data"]
    check_equal([(len(page["entries"]), page["isPaginated"]) for page in (first, second)], [(3, True), (1, False)], "two pages")
    check_equal({each["attributes"]["path"]: each["attributes"]["fileId"] for each in first["entries"] + second["entries"]},
                {"/" + path.rstrip("/"): scene.id_of(path) for path in reds}, "the search field's results")
    texts = ("thumbnailUrl", "title", "subline", "resourceUrl", "icon")
    check_equal({name: type(second["entries"][0][name]) for name in (*texts, "rounded")},
                {**dict.fromkeys(texts, str), "rounded": bool}, "what iOS needs of a result")

    scene.home.fill({f"many/{number}.gif": b"" for number in range(RESULTS_MAX + 1)})
    check_equal(try_search(app, media).status, 507, "a search with too many results")
    check_equal(len(found_by(app, media, more=newest(RESULTS_MAX))), RESULTS_MAX, "the same with a limit")


def links(scene):
    server = scene.tenant.server
    scene.home.fill({"dir/a b.txt": b"a", "dir/other": b"o", "inbox/": None})

    def send(method, route="", **fields):
        """As the desktop app and iOS do."""
        form = urllib.parse.urlencode(fields)
        query, body = ("&" + form, b"") if method == "GET" else ("", form.encode())
        response = scene.desktop.send(method, f"{SHARES}{route}?format=json{query}", FORM, body)
        return response.status, json.loads(response.body)["ocs"]["data"]

    def create(path, **fields):
        return send("POST", **{"path": path, "shareType": 3, **fields})

    def paths(**fields):
        return sorted(each["path"] for each in send("GET", **fields)[1])

    form = b"path=%2Fdir%2Fa+b.txt&shareType=3&shareWith=&password=open+sesame"
    made = ET.fromstring(succeeds(scene.android.send("POST", SHARES, FORM, form)).body).find("data")
    check(made[0].tag == "id" and 0 < int(made[0].text) < 2**31, f"Android cannot read the id in {ET.tostring(made)}")
    route, visitor = f"/{made[0].text}", Visitor(server, {"url": made.findtext("url")})
    (element,) = ET.fromstring(scene.android.send("GET", SHARES + route, FORM).body).find("data")
    check_equal([element.findtext(name) for name in ("path", "share_type", "permissions", "item_type", "file_source", "url")],
                ["/dir/a b.txt", "3", "1", "file", scene.id_of("dir/a b.txt"), made.findtext("url")], "the link for Android")
    check_equal(visitor.get("content").status, 403, "a visit without the password")
    check_equal(visitor.unlock("open sesame").get("content").body, b"a", "a visit with it")

    (share,), (before,) = send("GET", route)[1], scene.home.pages("links", "links")
    check(re.fullmatch(r"\d{4}-\d\d-\d\d 00:00:00", share["expiration"]) and share["share_with"], f"the fields of {share}")
    echo = {"password": share["password"], "expireDate": share["expiration"], "permissions": 17, "note": "", "label": ""}
    check_equal(send("PUT", route, **echo, hideDownload="true")[1]["hide_download"], 1, "iOS's change")
    (after,) = scene.home.pages("links", "links")
    check_equal((after["access"], after["expires"]), ("view", before["expires"]), "the link after it")
    check_equal(visitor.try_code("open sesame").status, 200, "the password after it")
    day = (datetime.now(timezone.utc) + timedelta(days=30)).date().isoformat()
    change = json.dumps({"password": "", "expireDate": day}).encode()
    succeeds(scene.android.send("PUT", SHARES + route, {"content-type": "application/json; charset=UTF-8"}, change))
    (after,) = scene.home.pages("links", "links")
    check_equal((after["access"], after["has_code"], after["expires"]), ("view", False, f"{day}T23:59:59.000Z"),
                "Android's change")
    check_equal(send("PUT", route, expireDate="")[1]["expiration"], None, "the removal of the expiry")
    refused = [{"permissions": 15}, {"note": "hello"}, {"expireDate": "soon"}, {"expireDate": "2001-01-01"}, {"password": "x"}]
    check_equal({send("PUT", route, **fields)[0] for fields in refused}, {400}, "changes that are not possible")

    succeeds(Visitor(server, create("/inbox/", permissions=4)[1]).upload("sent.txt", b"sent"))
    from_web = new_link(server, scene.home, "dir")
    check_equal([paths(), paths(path="/dir"), paths(path="/dir/", subfiles="true"), paths(path="/", subfiles="true"),
                 paths(path="/Plans"), paths(shared_with_me="true")],
                [["/dir", "/dir/a b.txt", "/inbox"], ["/dir"], ["/dir/a b.txt"], ["/dir", "/inbox"], [], []], "the lists")
    listed = scene.android.list("dir", 1, ["oc:share-types", "oc:permissions"])
    check_equal({path: (each["oc:share-types"], "R" in each["oc:permissions"]) for path, each in listed.items()},
                {"dir/": ("3", True), "dir/a b.txt": ("3", True), "dir/other": ("", True)}, "the links in a listing")
    (foreign,) = send("GET", path="/dir")[1]
    check_equal((foreign["url"], foreign["token"], send("PUT", f"/{foreign['id']}", password="another one")[0]), ("", "", 403),
                "a link that the device has not made")
    check_equal([send("DELETE", each)[0] for each in (f"/{foreign['id']}", route, route)], [200, 200, 404], "deletions")
    check_equal([each.get("info").status for each in (visitor, from_web)], [404, 404], "visits after them")

    for path in ("Team/open/red.png", "Plans/sub", "blue.png", ""):
        check_equal((create(f"/{path}")[0], "R" in scene.android.entry(path)["oc:permissions"]), (403, False),
                    f"a link to {path!r}")
    check_equal(create("/dir", shareType=0, shareWith="bob")[0], 403, "a share with a user")
    scene.team.must("PUT", "link-rules", {"creators": "readers", "code_required": True})
    new_link(server, scene.team, "open", code="the owner's")
    check_equal([create("/Team/open/red.png")[0], create("/Team/unread/red.png", password="open sesame")[0],
                 create("/Team/open/red.png", password="open sesame")[0]], [403, 403, 200], "links under a disk's rules")
    check_equal(paths(), ["/Team/open/red.png", "/inbox"], "the user's links")
    sharees = scene.android.ocs("GET", "apps/files_sharing/api/v1/sharees?search=a")[1]["data"]
    check_equal((sharees["users"], sharees["exact"]["remote_groups"]), ([], []), "the sharees")
    check_equal(capabilities(scene.android)["files_sharing"]["public"]["enabled"], True, "the capability")


def body(directory):
    with Server(directory, drives=1) as server:
        tenant = Tenant(server, "acme")
        for case in (thumbnails, trash, versions, favorites, search, links):
            say(case.__name__)
            scene = Scene(tenant, case.__name__)
            case(scene)
            scene.team.must("PUT", "settings", {"title": case.__name__})


if __name__ == "__main__":
    run_test(body)
