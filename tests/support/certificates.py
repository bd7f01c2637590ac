"""Writes a self-signed certificate for a server: chain.pem and key.pem."""

import subprocess



def make_certificate(directory, name, alternative="IP:127.0.0.1"):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", f"/CN={name}", "-addext", f"subjectAltName={alternative}", "-keyout", directory / "key.pem", "-out",
                    directory / "chain.pem"], check=True, capture_output=True)
