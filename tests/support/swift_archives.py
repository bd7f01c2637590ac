"""Builds tar archives, and sends Swift's requests for archive extraction and bulk deletion."""

import io
import json
import tarfile
import urllib.parse



def archive(files, compression="", tar_format=tarfile.PAX_FORMAT, attributes=None):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode=f"w:{compression}", format=tar_format) as tar:
        link = tarfile.TarInfo("link")
        link.type, link.linkname = tarfile.SYMTYPE, "../other/secret"
        tar.addfile(link)
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.pax_headers = len(content), attributes or {}
            tar.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def extract(account, target, data, kind="tar"):
    return json.loads(account.must("PUT", target, {"Accept": "application/json"}, data, f"extract-archive={kind}").body)


def delete(account, names, accept="application/json"):
    lines = "\n".join(map(urllib.parse.quote, names)).encode()
    return account.must("POST", "", {"Accept": accept, "Content-Type": "text/plain"}, lines, "bulk-delete").body
