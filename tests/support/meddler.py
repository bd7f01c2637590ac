"""An HTTP proxy on loopback in front of one server. A test sets `rule` to decide what happens to each request."""

import http.client
import http.server
import socket
import threading
import urllib.parse


class Exchange(http.server.BaseHTTPRequestHandler):
    """A rule gets this, with the request in `command`, `target`, `headers` and `body`."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)  # Qt 5 holds a body until the head is acknowledged
        self.target = urllib.parse.urlsplit(self.path)._replace(scheme="", netloc="").geturl()
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.requests.append(f"{self.command} {self.target}")
        self.server.rule(self)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = do_PROPFIND = do_MKCOL = do_MOVE = serve

    def fetch(self):
        """The status, headers and body of the server's response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.server.upstream_port, timeout=120)
        try:
            headers = {name: value for name, value in self.headers.items() if name.lower() != "expect"}
            connection.request(self.command, self.target, self.body or None, headers)
            response = connection.getresponse()
            return response.status, dict(response.headers), response.read()
        finally:
            connection.close()

    def respond(self, status, headers, body, cut_at=None):
        self.send_response_only(status)
        for name, value in headers.items():
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        lengths = [value for name, value in headers.items() if name.lower() == "content-length" and self.command == "HEAD"]
        self.send_header("Content-Length", lengths[0] if lengths else str(len(body)))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body[:cut_at])
        self.close_connection = cut_at is not None

    def forward(self):
        self.respond(*self.fetch())

    def hang_up(self):
        self.close_connection = True

    def log_message(self, *_):
        pass


class Meddler(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, upstream_port):
        super().__init__(("127.0.0.1", 0), Exchange)
        self.upstream_port, self.requests, self.rule = upstream_port, [], Exchange.forward
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """Clients hang up on purpose."""
