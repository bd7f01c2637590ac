"""The codes of a second factor (RFC 6238)."""

import base64
import hashlib
import hmac
import struct
import time

from outcome import check
from s3 import xml_text


def one_time_code(seed, step):
    digest = hmac.new(seed, struct.pack(">Q", step), hashlib.sha1).digest()
    offset = digest[-1] & 15
    return f"{(struct.unpack('>I', digest[offset:offset + 4])[0] & 0x7fffffff) % 1_000_000:06}"


def add_second_factor(console, user, name="phone"):
    """Returns the device as IAM's calls name it, and its seed. The codes of the previous and the current step are used up."""
    made = console.iam("CreateVirtualMFADevice", Path=f"/{user}/", VirtualMFADeviceName=name).body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    device = {"UserName": user, "SerialNumber": xml_text(made, "SerialNumber")}
    codes = {f"AuthenticationCode{n}": one_time_code(seed, step + n - 2) for n in (1, 2)}
    check(console.iam("EnableMFADevice", **device, **codes).ok, f"{user} cannot be given a second factor")
    return device, seed
