"""The web application without a setting for its address: at other ports than it listens on, and behind a TLS proxy."""

from browser import run_script
from nginx import TEMPORARY_PATHS, make_certificate, start_nginx
from outcome import need, run_test
from relay import Relay
from server import Server, free_port
from tenancy import Admin


def body(directory):
    need("nginx", "openssl")
    with Server(directory, drives=1) as server:
        Admin(server).run("disk", "create", "team")
        chain, key = make_certificate(directory)
        port = free_port()
        # With nginx's defaults, which replace the Host header.
        start_nginx(directory / "nginx", f"""
            events {{}}
            http {{
                access_log off; {TEMPORARY_PATHS}
                server {{
                    listen 127.0.0.1:{port} ssl; ssl_certificate {chain}; ssl_certificate_key {key}; client_max_body_size 0;
                    location / {{ proxy_pass http://127.0.0.1:{server.admin_port}; }}
                }}
            }}""", port)
        # A browser that asks 127.0.0.2 for the S3 port finds another server there.
        with Server(directory / "other", drives=1, arguments=["--cors-origin", "*", "--web-s3-url", f"http://127.0.0.1:{free_port()}"]) as other:
            Admin(other).run("disk", "create", "team")
            Relay(other.port, "127.0.0.2", server.port)
            run_script(server, "published_ports", mapped=Relay(server.admin_port, "127.0.0.2").endpoint,
                       proxied=f"https://nas.test:{port}", wrongly_set=other.admin_endpoint, beside=Relay(server.admin_port).endpoint)


run_test(body)
