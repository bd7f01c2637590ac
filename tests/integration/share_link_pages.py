"""Share links in a real browser: the code form, browsing, previews, a download and an upload.
With GABION_SCREENSHOTS=DIRECTORY it leaves pictures of the pages there, as console.py does."""

import json
import zipfile
import zlib

from console import Browser
from disk_api import DiskApi
from outcome import check, check_equal, need, run_test, wait_until
from server import Server

SCRIPT = b"<script>document.title = 'ran'</script>plain text"


def png(width, height):
    def chunk(kind, data):
        return len(data).to_bytes(4) + kind + data + zlib.crc32(kind + data).to_bytes(4)

    rows = b"".join(b"\0" + bytes([40, 90 + y % 128, 200]) * width for y in range(height))
    header = width.to_bytes(4) + height.to_bytes(4) + bytes([8, 2, 0, 0, 0])
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")


def follow(browser, text, expected=None):
    browser.evaluate(f"[...document.links].find(link => link.innerText == {json.dumps(text)}).click()")
    if expected:
        browser.wait_for(expected)


def body(directory):
    need("chromium")
    with Server(directory / "server", drives=1) as server:
        disk = DiskApi.of(server).create("team")
        disk.fill({"Holiday/Day 1 & 2/sea #1.png": png(480, 300), "Holiday/notes.txt": SCRIPT,
                   "Holiday/行程 <b>.docx": bytes(70_000), "Inbox/": None})
        browser = Browser(directory / "profile")
        browser.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(directory))

        def visit(expected, **fields):
            link = disk.must("POST", "links", fields)
            browser.call("Page.navigate", url=link["url"])
            browser.wait_for(expected)
            return link

        link = visit("needs an access code", path="Holiday", access="download", code="sea & sun+", max_downloads=5)
        browser.fill(code="wrong code")
        browser.wait_for("The access code is wrong")
        browser.take_pictures("link-code")
        browser.fill(code="Sea & sun+ ")
        browser.wait_for("行程 <b>.docx")
        check_equal(browser.evaluate("document.cookie"), "", "scripts cannot read the session")
        browser.take_pictures("link-folder")
        s3 = server.s3()
        check(s3.create_bucket("site").ok and s3.put("site", "page", b"<p>A page", {"content-type": "text/html"}).ok, "a page")
        public = {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/*"}}
        check(s3.request("PUT", "/site", [("policy", "")], body=json.dumps(public).encode()).ok, "and made public")
        browser.call("Page.navigate", url=f"{server.endpoint}/site/page")
        browser.wait_for("A page")
        browser.evaluate(f"fetch('{link['url']}/list').then(r => r.text()).then(text => document.body.innerText = text)")
        browser.wait_for("CodeNeeded")  # a script of the same origin cannot use the session
        browser.call("Page.navigate", url=link["url"])
        browser.wait_for("notes.txt")
        follow(browser, "Download as zip")
        wait_until((directory / "Holiday.zip").exists, 30, "the browser has saved the zip")
        check_equal(zipfile.ZipFile(directory / "Holiday.zip").read("Holiday/notes.txt"), SCRIPT, "a file of the zip")
        follow(browser, "notes.txt", "4 downloads are left")
        browser.take_pictures("link-file")
        follow(browser, "Open in the browser", SCRIPT.decode())
        check_equal(browser.evaluate("window.origin"), "null", "content has no origin")
        disk.must("DELETE", "links", id=link["id"])
        browser.call("Page.navigate", url=link["url"])
        browser.wait_for("This link is not available")
        browser.take_pictures("link-gone")

        visit("notes.txt", path="Holiday", access="view")
        follow(browser, "Day 1 & 2/", "sea #1.png")
        follow(browser, "sea #1.png", "modified")
        check_equal(browser.evaluate("document.images[0].naturalWidth"), 480, "the picture is shown")
        check("Download" not in browser.text(), "a view link offers no download")
        browser.take_pictures("link-preview")

        visit("Upload files to Inbox", path="Inbox", access="upload")
        files = {"résumé.txt": b"one", "two.bin": bytes(200_000)}
        for name, data in files.items():
            (directory / name).write_bytes(data)
        field = browser.call("Runtime.evaluate", expression="document.querySelector('input')")["result"]["objectId"]
        browser.call("DOM.setFileInputFiles", objectId=field, files=[str(directory / name) for name in files])
        browser.fill()
        browser.wait_for("2 files were uploaded")
        browser.take_pictures("link-upload")
        check_equal(disk.contents("Inbox/"), {f"Inbox/{name}": data for name, data in files.items()}, "the uploaded files")


if __name__ == "__main__":
    run_test(body)
