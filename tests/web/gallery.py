"""Thumbnails and the gallery, for a member and for a visitor on a phone. With the argument "conversions", the previews of ffmpeg
and LibreOffice."""

from browser import chosen_group, person, run_script
from disk_tenant import Tenant, succeeds
from outcome import run_test
from pictures import BLUE, HEIC, MOV, RED, converted, noise, pdf
from server import Server


def body(directory):
    files = {
        "1 beach.jpg": converted(noise(2000, 1000), ".jpg"),
        "2 sunset.heic": HEIC,
        "3 waves.mov": MOV,
        "4 costs.csv": b"Day,Place,Breakfast,Lunch,Dinner,Tickets,Souvenirs,Remarks\nMonday,Lisbon,8,14,31,12,5,Took the tram\n",
        "5 tickets.pdf": pdf(*[RED, BLUE] * 3),
        "6 broken.heic": b"no picture",
        "7 letter.rtf": rb"{\rtf1\fs80 Greetings from Lisbon}",
    }
    with Server(directory, drives=1) as server:
        tenant = Tenant(server, "acme")
        alice, disk = person(tenant, "alice"), tenant.api.create("family")
        disk.share("editor", user="alice")
        for name, data in files.items():
            succeeds(disk.s3.put(disk.name, f"Holiday/{name}", data))
        run_script(server, "gallery", alice=alice, group=chosen_group())


run_test(body)
