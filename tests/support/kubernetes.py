"""A real Kubernetes API server and its controllers, inside an engine's namespaces. This module takes the places of the kubelet,
which runs each pod with podman, and of the Services."""

import base64
import json
import os
import random
import secrets
import socket
import subprocess
import threading
import time
import urllib.request

from conda import conda_prefix
from engine import KEPT
from nginx import make_certificate
from outcome import check, wait_until
from roots import output_of
from s3 import unverified_tls

TOOLS = conda_prefix(KEPT / "kubernetes", "kubernetes-helm=4.2.0", "kubernetes-server=1.34.3", "kubernetes-client=1.34.3",
                     "etcd=3.4.16") / "bin"
API, SERVICE = "10.77.0.1", "10.77.0.2"  # one address stands for all Services
CONTROLLERS = "statefulset,serviceaccount,root-ca-certificate-publisher-controller,garbagecollector,pvc-protection"


def in_background(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def pass_bytes(source, target):
    try:
        while data := source.recv(1 << 18):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        target.close()


class Kubernetes:
    def __init__(self, directory, engine):
        self.directory, self.engine = directory, engine
        self.running, self.ready = {}, {}  # by pod: its uid, and its address while it is ready
        self.before_stop = lambda name: None
        self.chain, key = make_certificate(directory, f"DNS:kubernetes.default.svc,IP:{API}")
        self.token, self.environment = secrets.token_hex(), {"HOME": str(directory)}
        (directory / "tokens").write_text(f"{self.token},admin,1,system:masters\n")
        for address in (API, SERVICE):
            output_of("ip", "address", "add", address, "dev", "lo")
        output_of("openssl", "genrsa", "-out", directory / "signing")
        self.start("etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={API}", f"--advertise-address={API}",
                   "--secure-port=443", f"--tls-cert-file={self.chain}", f"--tls-private-key-file={key}", "--token-auth-file=tokens",
                   "--authorization-mode=RBAC", "--service-account-key-file=signing", "--service-account-signing-key-file=signing",
                   "--service-account-issuer=https://kubernetes.default.svc", "--service-cluster-ip-range=10.78.0.0/24", "--cert-dir=.")
        self.kubectl("config", "set-cluster", "own", f"--server=https://{API}", f"--certificate-authority={self.chain}")
        self.kubectl("config", "set-credentials", "own", f"--token={self.token}")
        self.kubectl("config", "set-context", "own", "--cluster=own", "--user=own")
        self.kubectl("config", "use-context", "own")
        wait_until(lambda: self.call("GET", "/api/v1/namespaces/default"), 240, "the API server is ready", step=1)
        self.start("kube-controller-manager", "--kubeconfig=.kube/config", "--leader-elect=false", "--secure-port=0",
                   f"--controllers={CONTROLLERS}")
        self.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
        engine.podman("network", "create", "pods")
        for port in (9000, 9001, 9002):
            in_background(self.balance, socket.create_server((SERVICE, port)), port)
        in_background(self.run_pods)

    def start(self, program, *arguments):
        with open(self.directory / f"{program}.log", "w") as log:
            subprocess.Popen([TOOLS / program, *arguments], cwd=self.directory, env=self.environment, stdout=log, stderr=log)

    def kubectl(self, *arguments):
        return output_of(TOOLS / "kubectl", *arguments, env=self.environment)

    def helm(self, *arguments):
        return output_of(TOOLS / "helm", *arguments, env=self.environment)

    def call(self, method, path, patch=None):
        """None if it fails."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/merge-patch+json"}
        request = urllib.request.Request(f"https://{API}{path}", patch and json.dumps(patch).encode(), headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=30, context=unverified_tls()) as answer:
                return json.load(answer)
        except OSError:
            return None

    def balance(self, listener, port):
        """Each connection goes to a random pod that is ready."""
        while True:
            client = listener.accept()[0]
            try:
                pod = socket.create_connection((random.choice(list(self.ready.values())), port), 5)
            except (IndexError, OSError):
                client.close()
                continue
            pod.settimeout(None)
            in_background(pass_bytes, client, pod)
            in_background(pass_bytes, pod, client)

    def secret(self, name):
        data = self.call("GET", f"/api/v1/namespaces/default/secrets/{name}")["data"]
        return {key: base64.b64decode(value) for key, value in data.items()}

    def folder_of(self, pod, volume):
        """The host's folder for one of a pod's volumes, and how it is mounted."""
        if "persistentVolumeClaim" in volume:
            folder = self.directory / "volumes" / volume["persistentVolumeClaim"]["claimName"]
            (folder / "lost+found").mkdir(parents=True, exist_ok=True)
            os.chown(folder, 0, pod["securityContext"]["fsGroup"])
            folder.chmod(0o2775)
            return folder, "rw"
        files = self.secret(volume["secret"]["secretName"]) if "secret" in volume else {
            "token": self.kubectl("create", "token", pod["serviceAccountName"]).encode(), "ca.crt": self.chain.read_bytes()}
        folder = self.directory / "volumes" / secrets.token_hex()
        folder.mkdir(parents=True)
        for name, content in files.items():
            (folder / name).write_bytes(content)
        return folder, "ro"

    def start_pod(self, name, pod):
        [container], user = pod["containers"], pod["securityContext"]
        variables = {key: value.decode() for source in container.get("envFrom", ())
                     for key, value in self.secret(source["secretRef"]["name"]).items()}
        variables |= {each["name"]: each.get("value", name).replace("$(POD_NAME)", name) for each in container["env"]}
        folders = {volume["name"]: self.folder_of(pod, volume) for volume in pod["volumes"]}
        mounts = [f"--volume={folders[each['name']][0]}:{each['mountPath']}:{folders[each['name']][1]}"
                  for each in container["volumeMounts"]]
        program, *arguments = (word.replace("$$", "$") for word in container["command"])
        self.engine.podman(
            "run", "--detach", f"--name={name}", f"--hostname={name}", "--network=pods", "--restart=always",
            f"--network-alias={name}.{pod['subdomain']}.default.svc", f"--add-host=kubernetes.default.svc:{API}",
            f"--add-host={name.rpartition('-')[0]}-admin:{SERVICE}", f"--user={user['runAsUser']}:{user['runAsGroup']}",
            "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", "--security-opt=no-new-privileges", *mounts,
            *(f"--env={key}={value}" for key, value in variables.items()), f"--entrypoint={program}", container["image"], *arguments)

    def probe(self, name, pod):
        wanted = pod["containers"][0]["readinessProbe"]["httpGet"]
        address = self.engine.inspect(name)["NetworkSettings"]["Networks"]["pods"]["IPAddress"]
        try:
            check(wanted["port"] == "admin", "the probe's port")
            urllib.request.urlopen(f"{wanted['scheme'].lower()}://{address}:9001{wanted['path']}", timeout=5, context=unverified_tls())
        except OSError:
            address = None
        if address != self.ready.get(name):
            self.ready = {key: value for key, value in (self.ready | {name: address}).items() if value}
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            condition = {"type": "Ready", "status": str(bool(address)), "lastTransitionTime": now}
            self.call("PATCH", f"/api/v1/namespaces/default/pods/{name}/status", {"status": {"phase": "Running", "conditions": [condition]}})

    def run_pods(self):
        """No pod is bound to a machine, so the API server deletes it at once."""
        while True:
            pods = {pod["metadata"]["name"]: pod for pod in self.call("GET", "/api/v1/namespaces/default/pods")["items"]}
            for name, uid in list(self.running.items()):
                if name not in pods or pods[name]["metadata"]["uid"] != uid:
                    self.before_stop(name)
                    self.ready = {key: value for key, value in self.ready.items() if key != name}
                    self.engine.podman("stop", "--time=120", name)
                    (self.directory / f"{name}.log").write_text(self.engine.log(name))
                    check(self.engine.inspect(name)["State"]["ExitCode"] == 0, f"{name} did not stop cleanly")
                    self.engine.podman("rm", name)
                    del self.running[name]
            for name, pod in pods.items():
                if name not in self.running:
                    self.start_pod(name, pod["spec"])
                    self.running[name] = pod["metadata"]["uid"]
                self.probe(name, pod["spec"])
            time.sleep(1)
