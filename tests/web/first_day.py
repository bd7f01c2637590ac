"""From root's first sign-in to a customer's upload, in the browser alone and behind conf/nginx.conf."""

from browser import run_script
from nginx import make_certificate, start_shipped_nginx
from outcome import need, run_test
from server import Server, free_port


def body(directory):
    need("nginx", "openssl", "aws", "rclone", "restic")
    port, console_port = free_port(), free_port()
    url = f"https://127.0.0.1:{port}"
    chain, _ = make_certificate(directory)
    (directory / "backup").mkdir()
    with Server(directory / "server", drives=1, arguments=["--web-url", url, "--trusted-proxies", "127.0.0.1"]) as server:
        start_shipped_nginx(directory, server, port, console_port)
        run_script(server, "first_day", url=url, console=f"https://127.0.0.1:{console_port}", certificate=str(chain),
                   backup=str(directory / "backup"))


run_test(body)
