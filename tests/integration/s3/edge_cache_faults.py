"""An edge cache with a frozen peer, damaged files or a full drive. Arguments choose cases."""

import os
import shutil
import signal
import subprocess

from disk_tenant import succeeds
from edge import cached, served, two_machines
from edge_cache import NEW, OLD, run_sites
from link_visitor import new_link
from outcome import at_end, can_mount, check, leave_out, need, run_test
from s3 import Unknown


def frozen_peer(site):
    _, machines = two_machines(site, origin=site.server.endpoint)
    served(machines[0].s3(site.tenant.root).get("files", "a"), OLD, "MISS")
    other, holder = sorted(machines, key=lambda machine: len(machine.files()))
    disk = site.tenant.api.create("disk")
    for name in "abcdefgh":  # most likely, the other machine fetches one of them
        succeeds(disk.s3.put("disk", name, NEW))
        served(new_link(other, disk, name, max_downloads=1).get("content"), NEW, "MISS")
    holder.signal(signal.SIGSTOP)
    served(other.s3(site.tenant.root).get("files", "a"), OLD, "MISS")


def fails(download):
    try:
        return not download().ok
    except Unknown:
        return True


def damaged_cache(site):
    cached(site.get, OLD)
    site.edge.kill()
    site.edge.start()
    site.s3.close()
    served(site.get(), OLD, "HIT")
    os.truncate(site.edge.files()[0], 100_000)
    check(fails(lambda: site.get({"connection": "close"})), "a copy that was cut short")
    for folder in site.edge.cache.iterdir():
        shutil.rmtree(folder)
    cached(site.get, OLD)


def full_drive(site):
    if not can_mount(site.directory):
        return leave_out("mounts", "an edge with a full drive")
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", site.edge.cache], check=True)
    at_end.append(lambda: subprocess.run(["umount", "-l", site.edge.cache], check=True))
    check(fails(site.get), "a download that the drive has no room for")
    subprocess.run(["mount", "-o", "remount,size=1g", site.edge.cache], check=True)
    site.s3.close()
    return cached(site.get, OLD)


CASES = (frozen_peer, damaged_cache, full_drive)

if __name__ == "__main__":
    need("/usr/sbin/nginx")
    run_test(lambda directory: run_sites(directory, CASES, ["--trusted-proxies", "127.0.0.1"]))
