"""Previews of videos and Office documents, and the limits of size and time. The server runs as an ordinary user, with the system
call filter of the shipped systemd unit."""

import struct
import subprocess
import sys
from pathlib import Path

import restricted
from disk_api import failure, parsed
from disk_tenant import Tenant, run_cases, succeeds
from link_visitor import new_link
from outcome import check, check_equal, need, run_test
from pictures import MOV, RED, pdf, png, shown
from previews import NO_PREVIEW, decoding, formats, thumbnail
from server import Server, binary, clean_environment

UNIT = Path(__file__).resolve().parents[3] / "conf/gabion.service"
SLIDES = """<?xml version="1.0"?><office:document xmlns:office="{0}office:1.0" xmlns:d="{0}drawing:1.0" xmlns:t="{0}text:1.0"
xmlns:s="{0}svg-compatible:1.0" office:mimetype="application/vnd.oasis.opendocument.presentation"><office:body>
<office:presentation><d:page><d:frame s:width="9cm" s:height="2cm"><d:text-box><t:p>Budget</t:p></d:text-box></d:frame></d:page>
</office:presentation></office:body></office:document>""".format("urn:oasis:names:tc:opendocument:xmlns:")


def videos(tenant, disk):
    index, padding = MOV.rindex(b"moov") - 4, 120 << 20
    long = MOV[:index] + struct.pack(">I4s", padding + 8, b"free") + bytes(padding) + MOV[index:]
    for name, data in (("short.mov", MOV), ("long.mov", long)):
        succeeds(disk.s3.put(disk.name, name, data))
        check_equal(shown(thumbnail(disk, name)), (360, 360, RED), name)
    check_equal(shown(thumbnail(disk, "short.mov", size=1600)), (1600, 900, RED), "a poster")
    for name, source, color in (("fade.mp4", "red:d=4,fade=in:st=1.6:d=0.5", RED), ("night.mp4", "black:d=1", (0, 0, 0))):
        path = tenant.server.directory / name
        subprocess.run(["ffmpeg", "-v", "error", "-f", "lavfi", "-i", f"color={source}", "-sc_threshold", "0", path], check=True)
        disk.put(name, path.read_bytes())
        check_equal(shown(thumbnail(disk, name))[2], color, f"the poster of {name}")
    disk.put("cut.mov", MOV[:index])
    check_equal(failure(thumbnail(disk, "cut.mov")), NO_PREVIEW, "a video without its index")


def documents(tenant, disk):
    folder = tenant.server.directory
    for source, text, kind in (("a.txt", "Budget", "docx"), ("a.csv", "Budget,1", "xlsx"), ("a.fodp", SLIDES, "pptx")):
        (folder / source).write_text(text)
        command = ["soffice", "--headless", "--convert-to", kind, source]
        subprocess.run(command, cwd=folder, env=clean_environment(folder), capture_output=True, check=True)
        disk.put(f"a.{kind}", (folder / f"a.{kind}").read_bytes())
        result = succeeds(disk.call("GET", "pdf", path=f"a.{kind}")).body
        check(b"Budget" in subprocess.check_output(["pdftotext", "-", "-"], input=result), f"the PDF of {kind} lacks the text")
    entry = disk.entry("a.pptx")
    check_equal(disk.call("GET", "pdf", node=entry["id"], revision=entry["revision"]).body, result, "by node and revision")
    check_equal(shown(thumbnail(disk, "a.docx", size=1600))[1], 1600, "the height of a page")
    disk.put("cut.xlsx", disk.read("a.xlsx")[:1000])
    check_equal(failure(disk.call("GET", "pdf", path="cut.xlsx")), NO_PREVIEW, "a truncated document")
    visitor = new_link(tenant.server, disk, "a.docx", max_downloads=1)
    check_equal(succeeds(visitor.get("pdf")).headers["content-security-policy"], "sandbox", "the policy of a PDF")
    check_equal((parsed(visitor.get("info"))["downloads_left"], visitor.get("pdf").status), (0, 403), "the link's limit")


def limits(_tenant, disk):
    for name, data, cause in (("a.pdf", pdf(RED, coats=2_000_000), b"processor time"), ("a.png", png() + bytes(100 << 20), b"larger")):
        succeeds(disk.s3.put(disk.name, name, data))
        response = thumbnail(disk, name, size=1600)
        check(failure(response) == NO_PREVIEW and cause in response.body, f"{name}: {response}")


def leftovers(tenant, disk):
    server = tenant.server
    temporary = Path(server.environment["TMPDIR"])
    check_equal(list(temporary.iterdir()), [], "temporary files after conversions")
    disk.put("a.rtf", rb"{\rtf1 Budget}")
    with decoding(server, lambda: disk.call("GET", "pdf", path="a.rtf")):
        server.kill()
    check(list(temporary.iterdir()), "the conversion had no temporary files")
    server.start()
    check_equal(list(temporary.iterdir()), [], "temporary files after a crash and a start")


def body(directory):
    need("ffmpeg", "soffice", "pdftotext", "systemd-analyze")
    temporary = directory / "temporary files"
    temporary.mkdir()
    command = [sys.executable, restricted.__file__, "unit", str(UNIT), binary()]
    server = Server(directory, drives=1, command=command, environment={"TMPDIR": str(temporary)})
    for folder in (directory, temporary, *server.drives):
        folder.chmod(0o777)
    with server:
        run_cases(Tenant(server, "acme"), [formats, videos, documents, limits, leftovers])


run_test(body)
