"""Fills the portable archive's folders lib and share/licenses for the programs in its libexec, and writes their SPDX list.

    assemble.py FOLDER VERSION ARCHITECTURE SYSTEM_ROOT
"""

import hashlib
import json
import os
import re
import shutil
import sys
import time
import uuid
from pathlib import Path

from libraries import LOADERS, Package, System, web_packages

CHECKOUT = Path(__file__).resolve().parents[2]


def file_name(package: Package) -> str:
    return re.sub("[^A-Za-z0-9.]", "-", package.name.lstrip("@"))


def spdx_entry(package: Package) -> dict[str, object]:
    return {
        "SPDXID": f"SPDXRef-{file_name(package)}",
        "name": package.name,
        "versionInfo": package.version,
        "downloadLocation": "NOASSERTION",
        "filesAnalyzed": False,
        "sourceInfo": package.source,
        "licenseDeclared": package.licence,
        "licenseComments": f"The text is in share/licenses/{file_name(package)}.",
        "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": package.purl}],
    }


def spdx_document(folder: Path, product: Package, bundled: list[Package]) -> dict[str, object]:
    entries = [spdx_entry(package) for package in (product, *bundled)]
    top, *parts = (entry["SPDXID"] for entry in entries)
    relations = [("SPDXRef-DOCUMENT", "DESCRIBES", top), *((top, "CONTAINS", part) for part in parts)]
    digest = hashlib.sha256((folder / "libexec/gabion").read_bytes() + json.dumps(entries).encode()).hexdigest()
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(int(os.environ["SOURCE_DATE_EPOCH"])))
    return {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": folder.name,
        "documentNamespace": uuid.uuid5(uuid.NAMESPACE_OID, digest).urn,
        "creationInfo": {"created": created, "creators": [f"Tool: gabion-package-{product.version}"]},
        "packages": entries,
        "relationships": [{"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": other}
                          for one, kind, other in relations],
    }


def assemble(folder: Path, version: str, system: System) -> None:
    programs = sorted((folder / "libexec").iterdir())
    libraries = system.libraries_of(programs)
    (folder / "lib").mkdir()
    for name, path in libraries.items():
        shutil.copy(path, folder / "lib" / name)
    for program in programs:
        (folder / "lib" / program.name).symlink_to(LOADERS[system.architecture])

    product = Package("gabion", version, f"pkg:generic/gabion@{version}", "Gabion's repository", CHECKOUT / "LICENSE", "Apache-2.0")
    bundled = sorted(system.packages_of(list(libraries.values())) + web_packages(CHECKOUT / "web"))
    # Debian's copyright files refer to these texts.
    shutil.copytree("/usr/share/common-licenses", folder / "share/licenses/common-licenses")
    for package in (product, *bundled):
        shutil.copyfile(package.licence_file, folder / "share/licenses" / file_name(package))
    (folder / "share/gabion.spdx.json").write_text(json.dumps(spdx_document(folder, product, bundled), indent=1) + "\n")


if __name__ == "__main__":
    assemble(Path(sys.argv[1]), sys.argv[2], System(Path(sys.argv[4]), sys.argv[3]))
