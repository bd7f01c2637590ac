"""The cost of thumbnails, against one node with six drives. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/web/thumbnails.py FOLDER

The JPEG photos in FOLDER are scaled to 12 megapixels and repeated to make fifty files. It prints the processor time of the server
with its decoders beside that of vipsthumbnail, and what Chromium transfers for the grid on two visits.
"""

import argparse
import os
import statistics
import subprocess
import time
from pathlib import Path

from browser import run_script
from disk_api import DiskApi
from disk_tenant import succeeds
from outcome import check, run_test, say
from server import Server

COUNT = 50
parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("folder", type=Path)
arguments = parser.parse_args()


def make_photos(directory):
    sources = sorted(arguments.folder.glob("*.[jJ][pP][gG]"))[:COUNT]
    check(sources, f"{arguments.folder} has no .jpg files")
    for source in sources:
        target = f"{directory / source.name}[Q=98,subsample_mode=on]"
        subprocess.run(["vips", "thumbnail", source, target, "4032", "--height", "3024", "--crop", "centre"], check=True)
    return [directory / sources[number % len(sources)].name for number in range(COUNT)]


def seconds_of(server):
    """With the children that it has waited for."""
    fields = Path(f"/proc/{server.pid()}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def vipsthumbnail_seconds(photo, *options):
    before = sum(os.times()[2:4])
    subprocess.run(["vipsthumbnail", photo, "--size", "360", *options], check=True)
    return sum(os.times()[2:4]) - before


def median_millis(request):
    times = []
    for _ in range(500):
        start = time.perf_counter()
        check(request().ok, "a request failed")
        times.append(1000 * (time.perf_counter() - start))
    return statistics.median(times)


def body(directory):
    photos = make_photos(directory)
    with Server(directory) as server:
        disk = DiskApi.of(server).create("photos")
        for number, photo in enumerate(photos):
            succeeds(disk.s3.put(disk.name, f"{number}.jpg", photo.read_bytes()))
        say(f"{COUNT} photos: {sum(photo.stat().st_size for photo in photos) / 1e6:.0f} MB")
        own = plain = alike = 0
        for number, photo in enumerate(photos):
            before = seconds_of(server)
            check(disk.call("GET", "thumbnail", path=f"{number}.jpg").ok, f"{photo} has no thumbnail")
            own += seconds_of(server) - before
            plain += vipsthumbnail_seconds(photo)
            alike += vipsthumbnail_seconds(photo, "--smartcrop", "centre", "--export-profile", "srgb")
        say(f"cold thumbnail: {1000 * own / COUNT:.0f} ms of CPU")
        for name, seconds in (("its defaults", plain), ("the same crop and color conversion", alike)):
            say(f"vipsthumbnail with {name}: {1000 * seconds / COUNT:.0f} ms, ratio {own / seconds:.2f}")
        succeeds(disk.s3.put(disk.name, "small", os.urandom(64 << 10)))
        say(f"cached thumbnail: {median_millis(lambda: disk.call('GET', 'thumbnail', path='0.jpg')):.2f} ms")
        say(f"GET of 64 KiB: {median_millis(lambda: disk.s3.get(disk.name, 'small')):.2f} ms")
        run_script(server, "../bench/web/thumbnails", count=COUNT)


run_test(body)
