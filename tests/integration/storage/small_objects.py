"""Objects of 8 to 128 KiB take at most 1.7 times their size on the drives under 4+2, and survive the loss of two drives."""

import shutil
from concurrent.futures import ThreadPoolExecutor

from outcome import check, run_test, say
from payload import stream
from server import Server

KIB = 1024
BUCKET = "data"
SIZES = (8 * KIB, 8 * KIB + 1, 9000, 20 * KIB, 64 * KIB, 64 * KIB + 1, 128 * KIB)
WRITERS, EACH = 16, 4
RATIO_MAX = 1.7
INDEX_BYTES = 6 * 64  # of one object's shards, in the indexes of the drives


def segment_bytes(server):
    """With the headers and the padding of records and appends, but without zeros that are written ahead."""
    return sum(len(path.read_bytes().rstrip(b"\0")) for drive in server.drives for path in (drive / "segments").iterdir())


def put_all(server, size):
    def write(writer):
        client = server.s3()
        for number in range(writer * EACH, (writer + 1) * EACH):
            check(client.put(BUCKET, f"{size}/{number}", stream(number, size)).ok, f"a PUT of {size} bytes")
    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))


def body(directory):
    with Server(directory, drives=6) as server:
        check(server.s3().create_bucket(BUCKET).ok, "the bucket")
        for size in SIZES:
            before = segment_bytes(server)
            put_all(server, size)
            ratio = ((segment_bytes(server) - before) / (WRITERS * EACH) + INDEX_BYTES) / size
            say(f"{size} bytes: {ratio:.3f}")
            # Below 1.5 the bytes would be somewhere else, such as in the metadata.
            check(1.5 < ratio <= RATIO_MAX, f"objects of {size} bytes take {ratio:.2f} times their size")
        server.stop()
        for drive in (server.drives[0], server.drives[4]):
            shutil.rmtree(drive)
            drive.mkdir()
        client = server.start().s3()
        for size in SIZES:
            for number in range(0, WRITERS * EACH, EACH):
                content, key = stream(number, size), f"{size}/{number}"
                check(client.get(BUCKET, key).body == content, f"{key} without two drives")
                check(client.get(BUCKET, key, {"range": "bytes=2000-6999"}).body == content[2000:7000], f"a range of {key}")


if __name__ == "__main__":
    run_test(body)
