"""The libraries that the portable archive bundles, and the packages that they come from."""

import json
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

TRIPLETS = {"amd64": "x86_64-linux-gnu", "arm64": "aarch64-linux-gnu"}
LOADERS = {"amd64": "ld-linux-x86-64.so.2", "arm64": "ld-linux-aarch64.so.1"}
# Loaded at run time. The system's own libnss_compat would need the private symbols of its own C library.
LOADED = ("libcurl.so", "libldap.so", "libfuse3.so", "librdkafka.so", "libnats.so", "librabbitmq.so", "libnss_compat.so.2")
COMPILED_IN = ("libcli11-dev", "libjemalloc-dev", "libprotobuf-dev", "libraft-dev", "librocksdb-dev")


@dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    purl: str
    source: str
    licence_file: Path
    licence: str = "NOASSERTION"  # Debian's copyright files have no SPDX expression


def dynamic_entries(file: Path, kind: str) -> list[str]:
    return re.findall(rf"\({kind}\).*\[(.*)\]", subprocess.check_output(["readelf", "--dynamic", file], text=True))


@dataclass(frozen=True)
class System:
    """This machine, or a folder that tools/sysroot has made."""

    root: Path
    architecture: str

    def library(self, name: str) -> Path:
        path = self.root / "usr/lib" / TRIPLETS[self.architecture] / name
        if not path.exists():
            sys.exit(f"package: {path} is missing: run tools/setup")
        return path.resolve()

    def libraries_of(self, programs: list[Path]) -> dict[str, Path]:
        """By the names under which the loader looks for them."""
        loaded = [*LOADED, *(["libIPSec_MB.so"] if self.architecture == "amd64" else [])]
        pending = [dynamic_entries(self.library(name), "SONAME")[0] for name in loaded]
        pending += [name for program in programs for name in dynamic_entries(program, "NEEDED")]
        found: dict[str, Path] = {}
        while pending:
            if (name := pending.pop()) not in found:
                found[name] = self.library(name)
                pending += dynamic_entries(found[name], "NEEDED")
        return found

    def query(self, *arguments: str) -> list[str]:
        return subprocess.check_output(["dpkg-query", f"--admindir={self.root}/var/lib/dpkg", *arguments], text=True).splitlines()

    def packages_of(self, libraries: list[Path]) -> list[Package]:
        owners = self.query("--search", *(f"*/lib/{TRIPLETS[self.architecture]}/{path.name}" for path in libraries))
        names = {line.split(": ")[0] for line in owners if not line.startswith("diversion")}
        lines = self.query("--show", "--showformat=${Package} ${Version} ${source:Package} ${source:Version}\n", *names, *COMPILED_IN)
        return [
            Package(name, version, f"pkg:deb/debian/{name}@{version.replace('+', '%2B')}?arch={self.architecture}",
                    f"apt-get source {source}={source_version}", self.root / "usr/share/doc" / name / "copyright")
            for name, version, source, source_version in map(str.split, lines)
        ]


def web_packages(web: Path) -> list[Package]:
    """Those in the web application. esbuild only builds it."""
    found = []
    for folder, entry in json.loads((web / "package-lock.json").read_text())["packages"].items():
        if not folder or entry.get("dev") or "esbuild" in folder:
            continue
        name, version = folder.rpartition("node_modules/")[2], entry["version"]
        text = min((web / folder).glob("LICEN[CS]E*"), default=None)
        if text is None:
            sys.exit(f"package: {web / folder} has no licence: run npm ci in {web}")
        found.append(Package(name, version, f"pkg:npm/{name.replace('@', '%40')}@{version}", f"npm pack {name}@{version}", text,
                             entry["license"]))
    return found
