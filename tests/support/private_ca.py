"""A server's certificate from a private CA."""

import hashlib
import ssl
import subprocess


def issue_certificate(directory, alternative):
    """Writes key.pem, and chain.pem with the server's certificate and the CA's. Returns the fingerprint of the CA's."""
    def certify(name, subject, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                        "-subj", f"/CN={subject}", "-out", name, *options], cwd=directory, check=True, capture_output=True)
        return (directory / name).read_text()
    authority = certify("ca.pem", "Acme Office CA", "-keyout", "ca.key")
    own = certify("own.pem", "files", "-keyout", "key.pem", "-CA", "ca.pem", "-CAkey", "ca.key", "-addext",
                  f"subjectAltName={alternative}")
    (directory / "chain.pem").write_text(own + authority)
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(authority)).digest().hex(":").upper()
