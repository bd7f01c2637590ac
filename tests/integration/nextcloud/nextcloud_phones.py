"""The requests about files that the apps for Android and iOS make, with checks of what their parsers need.

The facts are from android-library 5a9da0c5 and NextcloudKit 6d21f12. The apps themselves do not run here.
"""

import email.utils
import re
import urllib.parse
import xml.dom.minidom

from disk_tenant import Tenant
from nextcloud_api import ANDROID, IOS, SPACES, App, Upload
from outcome import check, check_equal, run_test, say
from server import Server

NAME = "Résumé #1 + 50% & (more)?.txt"
TAKEN = 1_700_000_000
LOCKS = "lock lock-owner lock-owner-editor lock-owner-displayname lock-owner-type lock-time lock-timeout "
PHOTOS = "file-metadata-size file-metadata-gps metadata-photos-size metadata-photos-gps metadata-files-live-photo hidden "
OF_BOTH = "creation_time upload_time is-encrypted has-preview mount-type rich-workspace note system-tags share-download-limits "


def named(prefix, names):
    return [(SPACES.get(prefix, prefix), name) for name in names.split()]


def expect(response, statuses, what):
    check(response.status in statuses, f"{what}: {response}")
    return response


def children(element, name=None):
    """By the literal name, with its prefix."""
    return [each for each in element.childNodes if each.nodeType == each.ELEMENT_NODE and name in (None, each.tagName)]


def text_of(element):
    return "".join(each.data for each in element.childNodes if each.nodeType == each.TEXT_NODE)


def parse_listing(response):
    """The href and the properties of each entry, as both apps find them: by literal prefixes, and in the first propstat."""
    expect(response, [207], "PROPFIND")
    root = xml.dom.minidom.parseString(response.body).documentElement
    check_equal(root.tagName, "d:multistatus", "the root element")
    listed = []
    for item in children(root, "d:response"):
        first = children(item, "d:propstat")[0]
        check_equal(text_of(children(first, "d:status")[0]), "HTTP/1.1 200 OK", "the status of the first propstat")
        found = {each.tagName: text_of(each) for each in children(children(first, "d:prop")[0])}
        found["is_folder"] = bool(first.getElementsByTagName("d:collection"))
        check_for_android(found)
        listed.append((text_of(children(item, "d:href")[0]), found))
    return listed


def check_for_android(found):
    """Its parser throws if one of these is there in another form."""
    for name in ("d:getcontentlength", "oc:fileid", "oc:size", "oc:comments-unread", "nc:lock-time", "nc:lock-timeout"):
        check(re.fullmatch(r"\d+", found.get(name, "0")) and int(found.get(name, "0")) < 2**63, f"{name} is no number: {found}")
    for name in ("d:getlastmodified", "d:getetag", "oc:id", "oc:favorite", "oc:owner-id", "oc:owner-display-name",
                 "nc:is-encrypted", "nc:has-preview", "nc:hidden", "nc:creation_time", "nc:upload_time"):
        check(found.get(name) != "", f"{name} is empty: {found}")
    check_equal(found.get("d:resourcetype", ""), "", "the text of resourcetype, which would make a file a folder")


class Phone(App):
    def url(self, path):
        return self.files + urllib.parse.quote(path, safe=self.UNESCAPED)

    def absolute(self, path):
        return f"http://{self.s3.host}:{self.s3.port}{self.url(path)}"

    def read(self, path, depth):
        """The entries by their paths. Both apps take the first for the one that they asked about."""
        listed = parse_listing(self.request("PROPFIND", path, {"depth": str(depth)}, self.query(self.PROPERTIES)))
        for href, found in listed:
            check(href.startswith(self.files) and href.endswith("/") == found["is_folder"], f"the href {href}")
            for name in ("d:getetag", "d:getlastmodified", "oc:id", "oc:fileid", "oc:permissions"):
                check(found.get(name), f"{href} has no {name}")
        entries = {urllib.parse.unquote(href.removeprefix(self.files)): found for href, found in listed}
        check_equal(next(iter(entries)).rstrip("/"), path.rstrip("/"), "the first entry")
        return entries

    def transfer(self, method, source, target, overwrite):
        return self.request(method, source, {"destination": self.absolute(target), "overwrite": "T" if overwrite else "F"})


class Android(Phone):
    HEADERS, UNESCAPED = ANDROID, "/!'()*"
    PROPERTIES = (named("d", "displayname getcontenttype resourcetype getcontentlength getlastmodified creationdate getetag") +
                  named("oc", "permissions fileid id size favorite owner-id owner-display-name comments-unread") +
                  named("nc", OF_BOTH + LOCKS + PHOTOS + "sharees lock-token color"))

    def query(self, names):
        elements = "".join(f"<D:{name}/>" if space == "DAV:" else f'<{name} xmlns="{space}"/>' for space, name in names)
        return (f'<?xml version="1.0" encoding="UTF-8"?><D:propfind xmlns:D="DAV:"><D:prop>{elements}</D:prop>'
                "</D:propfind>").encode()

    def exists(self, path):
        return expect(self.request("HEAD", path), [200, 404], f"HEAD of {path}").status == 200

    def make_folder(self, path):
        """With its parents, which it makes after a 409."""
        if self.request("MKCOL", path).status == 409:
            self.make_folder(path[: path.rstrip("/").rfind("/") + 1])
            expect(self.request("MKCOL", path), [201], "the second MKCOL")

    def upload(self, path, data, etag=None):
        headers = {"content-type": "text/plain", "oc-total-length": str(len(data)), "x-oc-mtime": str(TAKEN),
                   "x-oc-ctime": str(TAKEN), **({"if-match": etag} if etag else {})}
        return self.request("PUT", path, headers, data)

    def upload_photo(self, path, data):
        self.make_folder(path[: path.rfind("/") + 1])
        return self.upload(path, data)

    def upload_chunks(self, path, data, size, stop_at=None):
        upload = Upload(self, "0cc175b9c0f1b6a831c399e269772661", {"destination": self.absolute(path)})
        upload.begin()
        query = self.query(named("d", "getcontenttype resourcetype getcontentlength"))
        sizes = {}
        for href, found in parse_listing(self.send("PROPFIND", upload.url, {"depth": "1"}, query)):
            name = href.split("/_nc/remote.php/dav/uploads", 1)[1].rstrip("/").rpartition("/")[2]
            if not found["is_folder"] and re.fullmatch(r"\d{1,6}", name):
                sizes[int(name)] = int(found["d:getcontentlength"])
        offsets = range(sum(sizes.values()), stop_at or len(data), size)
        for number, offset in enumerate(offsets, max(sizes, default=0) + 1):
            expect(upload.put(f"{number:06}", data[offset : offset + size]), [200, 201, 204], "a chunk")
        if stop_at:
            return None
        check(sizes, "the upload has not resumed")
        return upload.finish(path, {**upload.headers, "overwrite": "T", "x-oc-mtime": str(TAKEN), "x-oc-ctime": str(TAKEN)})

    def upload_video(self, path, data):
        """It loses its mobile connection, and resumes with larger chunks."""
        self.upload_chunks(path, data, 100, stop_at=300)
        return self.upload_chunks(path, data, 400)


class Ios(Phone):
    HEADERS, UNESCAPED = {**IOS, "accept": "application/xml", "content-type": "application/xml"}, "/!$'()*,:;=@"
    PROPERTIES = (named("d", "displayname getlastmodified getetag getcontenttype resourcetype quota-available-bytes "
                             "quota-used-bytes getcontentlength") +
                  named("oc", "permissions id fileid size favorite share-types owner-id owner-display-name comments-unread "
                              "checksums downloadURL data-fingerprint") +
                  named("nc", OF_BOTH + LOCKS + PHOTOS + "metadata-photos-exif metadata-photos-original_date_time "
                              "metadata-photos-place") +
                  named("http://open-collaboration-services.org/ns", "share-permissions") +
                  named("http://open-cloud-mesh.org/ns", "share-permissions"))
    TIMES = {"x-oc-mtime": f"{TAKEN}.123456", "x-oc-ctime": f"{TAKEN}.0"}

    def query(self, names):
        elements = "".join(f"<d:{name} />" if space == "DAV:" else f'<{name} xmlns="{space}"/>' for space, name in names)
        spaces = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in SPACES.items())
        return (f'<?xml version="1.0" encoding="UTF-8"?>\n<d:propfind {spaces}>\n    <d:prop>{elements}    </d:prop>\n'
                "</d:propfind>").encode()

    def exists(self, path):
        query = self.query(named("d", "getetag") + named("oc", "fileid id"))
        return expect(self.request("PROPFIND", path.rstrip("/"), {"depth": "0"}, query), [207, 404], "PROPFIND").status == 207

    def upload(self, path, data, etag=None, more=None):
        headers = {"content-type": "application/octet-stream", "overwrite": "true", **self.TIMES, **(more or {})}
        return self.request("PUT", path, {**headers, **({"if-match": etag} if etag else {})}, data)

    def upload_photo(self, path, data):
        return self.upload(path, data, more={"x-nc-webdav-auto-mkcol": "1"})

    def upload_video(self, path, data):
        headers = {"destination": self.absolute(path), "oc-total-length": str(len(data))}
        upload = Upload(self, "6F9619FF-8B86-D011-B42D-00C04FC964FF", headers)

        def look_up():
            return self.send("PROPFIND", upload.url, {**headers, "depth": "0"}, self.query(self.PROPERTIES))

        expect(look_up(), [404], "PROPFIND of a new upload")
        expect(upload.begin(), [201], "MKCOL")
        for number, offset in enumerate(range(0, len(data), 90), 1):
            check_equal(len(parse_listing(look_up())), 1, "the entries of an upload at depth 0")
            expect(upload.put(str(number), data[offset : offset + 90]), [201], "a chunk")
        return upload.finish(path, {**headers, **self.TIMES, "overwrite": "T"})


def check_upload(phone, response, path, data):
    """Returns the file's entry."""
    expect(response, [201, 204], f"the upload of {path}")
    entry = phone.read(path, 0)[path]
    check_equal([response.headers.get(name) for name in ("oc-fileid", "oc-etag", "etag")],
                [entry["oc:id"], entry["d:getetag"], entry["d:getetag"]], "the id and the ETag in the response")
    check_equal((entry["oc:size"], entry["d:getcontentlength"]), (str(len(data)),) * 2, "the size")
    check_equal(email.utils.parsedate_to_datetime(entry["d:getlastmodified"]).timestamp(), TAKEN, "the time")
    whole, part = phone.request("GET", path), phone.request("GET", path, {"range": "bytes=2-"})
    check_equal((whole.status, whole.body, whole.headers["oc-etag"], whole.headers["last-modified"]),
                (200, data, entry["d:getetag"], entry["d:getlastmodified"]), "the download")
    check_equal((part.status, part.body), (206, data[2:]), "a range")
    return entry


def everyday(phone, top, disk):
    """`top` is the path of `disk` in the phone's tree."""
    folder = top + "Documents/"
    check(phone.exists(top) and not phone.exists(folder), "the existence of folders")
    made = expect(phone.request("MKCOL", folder), [201], "MKCOL")
    expect(phone.request("MKCOL", folder), [405], "MKCOL of a folder that exists")
    empty = phone.read(folder, 1)
    check_equal((list(empty), empty[folder]["oc:id"]), ([folder], made.headers["oc-fileid"]), "the new folder")
    check("CK" in empty[folder]["oc:permissions"], "the folder takes no files")

    path = folder + NAME
    check(not phone.exists(path), "the file exists before its upload")
    first = check_upload(phone, phone.upload(path, b"first"), path, b"first")
    second = check_upload(phone, phone.upload(path, b"second", first["d:getetag"]), path, b"second")
    check_equal((second["oc:id"], second["oc:fileid"]), (first["oc:id"], first["oc:fileid"]), "the ids after an edit")
    expect(phone.upload(path, b"stale", first["d:getetag"]), [412], "an edit of an old version")
    check(phone.read(folder, 0)[folder]["d:getetag"] != empty[folder]["d:getetag"], "the folder's ETag has not changed")

    photo, video, film = top + "Photos/2023/11/a.jpg", top + "Photos/a (1) + #2.mp4", bytes(range(256)) * 4
    check_upload(phone, phone.upload_photo(photo, b"photo"), photo, b"photo")
    entry = check_upload(phone, phone.upload_video(video, film), video, film)
    check_equal(entry["d:getcontenttype"], "video/mp4", "the type of a chunked upload")

    renamed, moved, copied = folder + "new " + NAME, top + "Photos/" + NAME, top + "Copy/"
    expect(phone.transfer("MOVE", path, renamed, True), [201], "a rename")
    expect(phone.transfer("MOVE", renamed, video, False), [412], "a move onto a file")
    expect(phone.transfer("MOVE", renamed, moved, False), [201], "a move")
    check_equal(phone.read(top + "Photos/", 1)[moved]["oc:id"], first["oc:id"], "the id after a move")
    expect(phone.transfer("COPY", moved, path, False), [201], "a copy of a file")
    expect(phone.transfer("COPY", folder, copied, False), [201], "a copy of a folder")
    expect(phone.transfer("MOVE", copied, top + "Kept/", True), [201], "a rename of a folder")
    expect(phone.request("DELETE", moved), [204], "DELETE of a file")
    expect(phone.request("DELETE", folder), [204], "DELETE of a folder")
    expect(phone.request("DELETE", folder), [404], "a repeated DELETE")
    files = {top + name: data for name, data in disk.contents().items() if data is not None}
    check_equal(files, {photo: b"photo", video: film, top + "Kept/" + NAME: b"second"}, "the disk")
    check_equal(sorted(top + each["path"] for each in disk.trash()), sorted([moved, folder]), "the trash")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for kind in (Android, Ios):
            say(kind.__name__)
            tenant = Tenant(server, kind.__name__.lower())
            ann, team = tenant.user("ann"), tenant.api.create("team", title="R&D (2023)")
            team.share("editor", user="ann")
            phone = kind(ann.s3, "ann", kind.HEADERS)
            check_equal(list(phone.read("", 1)), ["", "R&D (2023)/"], "the root")
            everyday(phone, "", ann.disk("home-ann"))
            everyday(phone, "R&D (2023)/", team)


run_test(body)
