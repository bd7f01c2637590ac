"""Sample files for previews, and what a thumbnail shows. The files in media/ are plain red, from vips and ffmpeg."""

import random
import struct
import subprocess
import zlib
from pathlib import Path

from outcome import check_equal, need

MEDIA = Path(__file__).resolve().parent / "media"
HEIC, MOV = (MEDIA / "red.heic").read_bytes(), (MEDIA / "red.mov").read_bytes()
RED, BLUE = (255, 0, 0), (0, 0, 255)
CAMERA_NOTE = b"taken at home"


def png_of(width, height, rows):
    def chunk(kind, data):
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    header = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    pixels = zlib.compress(b"".join(b"\0" + row for row in rows), 1)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", pixels) + chunk(b"IEND", b"")


def png(color=RED, width=640, height=480):
    return png_of(width, height, [bytes(color) * width] * height)


def noise(width, height):
    """A PNG that does not compress."""
    return png_of(width, height, [random.Random(row).randbytes(3 * width) for row in range(height)])


def converted(picture, suffix, operation="copy", *arguments):
    need("vips")
    return subprocess.check_output(["vips", operation, "stdin", suffix, *arguments], input=picture)


def held_upright(jpeg):
    """With the Exif block of a camera that was turned by 90 degrees, and CAMERA_NOTE as the description."""
    tags = struct.pack("<HHII", 0x10E, 2, len(CAMERA_NOTE) + 1, 38) + struct.pack("<HHII", 0x112, 3, 1, 6)
    exif = b"Exif\0\0II*\0" + struct.pack("<IH", 8, 2) + tags + bytes(4) + CAMERA_NOTE + b"\0"
    return jpeg[:2] + b"\xff\xe1" + struct.pack(">H", len(exif) + 2) + exif + jpeg[2:]


def pdf(*colors, coats=1):
    """A page of each color. With a million coats, a page takes minutes to draw."""
    kids = " ".join(f"{3 + 2 * page} 0 R" for page in range(len(colors)))
    objects = ["<</Type/Catalog/Pages 2 0 R>>", f"<</Type/Pages/Kids[{kids}]/Count {len(colors)}>>"]
    for color in colors:
        paint = " ".join(str(part / 255) for part in color) + " rg " + "0 0 300 400 re f " * coats
        objects.append(f"<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 400]/Contents {len(objects) + 2} 0 R>>")
        objects.append(f"<</Length {len(paint)}>>stream\n{paint}\nendstream")
    body = "".join(f"{number} 0 obj{text}\nendobj\n" for number, text in enumerate(objects, 1))
    return f"%PDF-1.4\n{body}trailer<</Root 1 0 R>>".encode()


def shown(response):
    """The width, the height, and the color of the middle of a thumbnail, rounded to multiples of 15."""
    check_equal((response.status, response.headers["content-type"]), (200, "image/jpeg"), f"a thumbnail: {response}")
    _, size, _, pixels = converted(response.body, ".ppm[strip]").split(b"\n", 3)
    width, height = map(int, size.split())
    middle = 3 * (height // 2 * width + width // 2)
    return width, height, tuple(15 * round(part / 15) for part in pixels[middle : middle + 3])
