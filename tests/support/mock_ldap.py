"""An LDAP server on loopback for directories that cannot run here. It evaluates filters, and does not page unless told to."""

import contextlib
import socketserver
import threading

BIND, SEARCH, BIND_DONE, ENTRY, SEARCH_DONE = 0x60, 0x63, 0x61, 0x64, 0x65
AND, OR, EQUAL, SUBSTRING, PRESENT = 0xA0, 0xA1, 0xA3, 0xA4, 0x87
PASSWORD = "the one password"


def encode(tag, *parts):
    data = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return bytes([tag, 0x84]) + len(data).to_bytes(4, "big") + data


def decode(data):
    """The tag and content of each element."""
    while data:
        start = 2 + max(data[1] - 128, 0)
        end = start + (data[1] if start == 2 else int.from_bytes(data[2:start], "big"))
        yield data[0], data[start:end]
        data = data[end:]


def result(tag, code=0):
    return encode(tag, encode(10, bytes([code])), encode(4), encode(4))


NEXT_PAGE = result(SEARCH_DONE) + encode(0xA0, encode(0x30, encode(4, "1.2.840.113556.1.4.319"),
                                                      encode(4, encode(0x30, encode(2, b"\0"), encode(4, "more")))))


def matcher(tag, content):
    if tag == PRESENT:
        return lambda entry: content.decode().lower() in {"objectclass", *entry}
    if tag in (AND, OR):
        parts = [matcher(*part) for part in decode(content)]
        return lambda entry: (all if tag == AND else any)(part(entry) for part in parts)
    (_, name), (_, value) = decode(content)
    name, text = name.decode().lower(), (value if tag == EQUAL else next(decode(value))[1]).decode().lower()
    return lambda entry: text in entry.get(name, "").lower() if tag == SUBSTRING else text == entry.get(name, "").lower()


class Session(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):
            while head := self.rfile.read(2):
                size = head[1] if head[1] < 128 else int.from_bytes(self.rfile.read(head[1] - 128), "big")
                (_, number), (operation, request), *_ = decode(self.rfile.read(size))
                for reply in self.server.answer(operation, list(decode(request))):
                    self.wfile.write(encode(0x30, encode(2, number), reply))


class MockLdap(socketserver.ThreadingTCPServer):
    """`fault`, if set, returns the replies to each search. `bind_codes` has the results of binds that fail, by DN."""

    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Session)
        self.url, self.entries, self.bind_codes = f"ldap://127.0.0.1:{self.server_address[1]}", {}, {}
        self.searches, self.fault = 0, None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def put(self, dn, **attributes):
        self.entries.setdefault(dn, {}).update({name.lower().replace("_", "-"): value for name, value in attributes.items()})

    def in_scope(self, dn, base, is_subtree):
        return dn == base or (is_subtree and dn.endswith(base))

    def answer(self, operation, fields):
        if operation == BIND:
            return [result(BIND_DONE, self.bind_codes.get(fields[1][1].decode(), 0) if fields[2][1].decode() == PASSWORD else 49)]
        if operation != SEARCH:
            return []
        self.searches += 1
        matches, asked = matcher(*fields[6]), {name.decode().lower() for _, name in decode(fields[7][1])}
        found = [encode(ENTRY, encode(4, dn), encode(0x30, *(encode(0x30, encode(4, name), encode(0x31, encode(4, entry[name])))
                                                             for name in asked & entry.keys())))
                 for dn, entry in list(self.entries.items())
                 if self.in_scope(dn, fields[0][1].decode(), fields[1][1] != b"\0") and matches(entry)]
        return self.fault(found) if self.fault else [*found, result(SEARCH_DONE)]
