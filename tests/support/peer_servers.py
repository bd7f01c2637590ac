"""Gabion and its peers: how each is installed, started and stopped, and what its processes use."""

import contextlib
import json
import os
import subprocess
import urllib.request
from pathlib import Path
from unittest import mock

import minio_server
from cluster import Cluster
from conda import conda_prefix
from nginx import make_certificate
from outcome import check, wait_until
from s3 import S3, Credentials, Unknown, unverified_tls
from server import ROOT, Server, binary, clean_environment, free_port

# Each peer's program and package.
PEERS = {"minio": ("minio", minio_server.PACKAGES[0]), "seaweedfs": ("weed", "seaweedfs=4.18"),
         "garage": ("garage", "garage=2.2.0")}
CLUSTER_ADDRESS = "192.0.2.1"  # of the namespace; distributed MinIO refuses loopback addresses
CLUSTER_NODES = 6  # with one drive each
START_SECONDS = 120


def install(name, directory):
    """The path of the server's program."""
    if name not in PEERS:
        return Path(binary()).resolve()
    program, package = PEERS[name]
    return conda_prefix(directory.resolve() / name, package) / "bin" / program


class Contender:
    """After start(), `host`, `port` and `credentials` reach its S3 API, and `pids` are its processes."""

    host = "127.0.0.1"
    settle_seconds = 3  # between the start and the first measurement
    credentials = Credentials("GK" + "ab" * 12, "cd" * 32)  # the only form that Garage accepts
    has_tls = True

    def __init__(self, program, directory, tls=False):
        self.program, self.directory = program, directory
        self.port, self.pids = free_port(), []
        directory.mkdir()
        self.scheme = "https" if tls else "http"
        self.chain, self.key = make_certificate(directory) if tls else (None, None)

    def s3(self):
        return S3(self.host, self.port, self.credentials, timeout=120, tls=unverified_tls() if self.chain else None)

    def endpoints(self):
        """One for each node."""
        return [f"{self.scheme}://{self.host}:{self.port}"]

    def evict_page_cache(self):
        """Of this server's files. Pages that it has mapped stay, as do its own caches."""
        for folder, _, names in os.walk(self.directory):
            for path in filter(Path.is_file, (Path(folder, name) for name in names)):
                with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def cpu_seconds(self):
        after_names = [Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in self.pids]
        return sum(int(ticks) for fields in after_names for ticks in fields[11:13]) / os.sysconf("SC_CLK_TCK")

    def memory_mib(self, field):
        """Of the largest process."""
        lines = [line.split() for pid in self.pids for line in Path(f"/proc/{pid}/status").read_text().splitlines()]
        return max(int(words[1]) for words in lines if words[0] == f"{field}:") / 1024


class GabionNode(Contender):
    credentials = ROOT

    def start(self):
        tls = [] if self.chain is None else ["--tls-certificate", str(self.chain), "--tls-key", str(self.key)]
        self.server = Server(self.directory, arguments=tls, command=[str(self.program)])
        self.server.start()
        self.port, self.pids = self.server.port, [self.server.pid()]

    def stop(self):
        self.server.kill()


class GabionCluster(Contender):
    def start(self):
        self.cluster = Cluster(self.directory, CLUSTER_NODES, 1)
        with mock.patch.dict(os.environ, GABION=str(self.program)):
            self.cluster.up()
            self.cluster.wait_jobs()
            # Release 0.5.0 cannot give STANDARD a code that is wider than the first node.
            self.cluster.admin("class", "set", "STANDARD_IA", "4+2", "--yes")
            self.cluster.admin("class", "default", "STANDARD_IA", "--tenant", "default")
        client = self.cluster.s3("n1")
        self.host, self.port, self.credentials = client.host, client.port, client.credentials
        self.pids = [node["pid"] for node in self.cluster.nodes.values()]

    def endpoints(self):
        return [f"http://{client.host}:{client.port}" for client in map(self.cluster.s3, self.cluster.nodes)]

    def stop(self):
        self.cluster.down()


class Peer(Contender):
    def __init__(self, program, directory, tls=False):
        super().__init__(program, directory, tls)
        self.processes, self.log = [], directory / "log"
        self.environment = clean_environment(directory)

    def spawn(self, *arguments):
        with open(self.log, "ab") as log:
            self.processes.append(subprocess.Popen([self.program, *arguments], env=self.environment, cwd=self.directory,
                                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        self.pids.append(self.processes[-1].pid)

    def wait(self, condition):
        def holds():
            check(all(process.poll() is None for process in self.processes),
                  f"{self.program.name} ended: {self.log.read_text(errors='replace')[-1000:]}")
            try:
                return condition()
            except (OSError, Unknown):
                return False
        wait_until(holds, START_SECONDS, f"{self.program.name} is ready", step=0.05)

    def wait_for_s3(self):
        self.wait(lambda: self.s3().request("GET", "/").ok)

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()


class MinioNode(Peer):
    def __init__(self, program, directory, tls=False):
        super().__init__(program, directory, tls)
        self.environment.update(minio_server.OFFLINE_SETTINGS, MINIO_STORAGE_CLASS_STANDARD="EC:2",
                                MINIO_ROOT_USER=self.credentials.access_key, MINIO_ROOT_PASSWORD=self.credentials.secret_key)

    def start(self):
        self.serve([self.port], [self.directory / f"drive{i}" for i in range(6)])

    def serve(self, ports, drives):
        if self.chain:
            certificates = self.directory / ".minio" / "certs"
            certificates.mkdir(parents=True)
            (certificates / "public.crt").hardlink_to(self.chain)
            (certificates / "private.key").hardlink_to(self.key)
            self.environment["MINIO_KMS_SECRET_KEY"] = f"benchmark:{'A' * 43}="  # for the buckets that ask for SSE-S3
        for port in ports:
            self.spawn("server", "--quiet", "--address", f"{self.host}:{port}", *drives)
        for port in ports:
            health = f"{self.scheme}://{self.host}:{port}/minio/health/cluster"
            self.wait(lambda url=health: urllib.request.urlopen(url, timeout=5, context=unverified_tls()).status == 200)
        self.wait_for_s3()


class MinioCluster(MinioNode):
    host = CLUSTER_ADDRESS

    def start(self):
        self.ports = [self.port] + [free_port() for _ in range(CLUSTER_NODES - 1)]
        self.serve(self.ports, [f"{endpoint}{self.directory}/drive{i}" for i, endpoint in enumerate(self.endpoints())])

    def endpoints(self):
        return [f"http://{self.host}:{port}" for port in self.ports]


class SeaweedFs(Peer):
    settle_seconds = 16  # for 15 s its master waits for volume servers, and some writes fail

    def start(self):
        keys = {"accessKey": self.credentials.access_key, "secretKey": self.credentials.secret_key}
        identities = self.directory / "identities.json"
        identities.write_text(json.dumps({"identities": [{"name": "benchmark", "credentials": [keys], "actions": ["Admin"]}]}))
        settings = {"dir": self.directory, "ip": self.host, "ip.bind": self.host, "master.telemetry": "false",
                    "master.volumeSizeLimitMB": 2000, "volume.max": 200, "s3": "true", "s3.config": identities,
                    "s3.port": self.port, "s3.port.grpc": free_port(), "s3.port.iceberg": 0}
        if self.chain:
            settings.update({"s3.cert.file": self.chain, "s3.key.file": self.key})
        for part in ("master", "volume", "filer"):
            settings.update({f"{part}.port": free_port(), f"{part}.port.grpc": free_port()})
        self.spawn("server", *(f"-{name}={value}" for name, value in settings.items()))
        self.wait_for_s3()


class Garage(Peer):
    has_tls = False

    def start(self):
        rpc = f"{self.host}:{free_port()}"
        settings = {"metadata_dir": str(self.directory / "metadata"), "data_dir": str(self.directory / "data"),
                    "replication_factor": 1, "compression_level": "none", "metadata_fsync": True, "data_fsync": True,
                    "rpc_bind_addr": rpc, "rpc_public_addr": rpc, "rpc_secret": os.urandom(32).hex(),
                    "s3_api.api_bind_addr": f"{self.host}:{self.port}", "s3_api.s3_region": self.credentials.region}
        config = self.directory / "garage.toml"
        config.write_text("".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items()))
        self.environment.update(GARAGE_CONFIG_FILE=str(config), RUST_LOG="error")
        self.spawn("server")
        self.wait(lambda: self.s3().request("GET", "/").status < 500)
        node = self.command("node", "id", "--quiet").partition("@")[0]
        self.command("layout", "assign", "--zone", "one", "--capacity", "100G", node)
        self.command("layout", "apply", "--version", "1")
        self.command("key", "import", "--yes", self.credentials.access_key, self.credentials.secret_key)
        self.command("key", "allow", "--create-bucket", self.credentials.access_key)
        self.wait_for_s3()

    def command(self, *arguments):
        done = subprocess.run([self.program, *arguments], env=self.environment, capture_output=True, text=True, timeout=60,
                              check=False)
        check(done.returncode == 0, f"garage {' '.join(arguments[:2])} failed: {done.stderr}")
        return done.stdout


# By name and number of nodes.
KINDS = {("gabion", 1): GabionNode, ("baseline", 1): GabionNode, ("minio", 1): MinioNode, ("seaweedfs", 1): SeaweedFs,
         ("garage", 1): Garage, ("gabion", CLUSTER_NODES): GabionCluster, ("baseline", CLUSTER_NODES): GabionCluster,
         ("minio", CLUSTER_NODES): MinioCluster}
