"""The Compose file and the Helm chart pass their tools' checks. Neither Docker nor Kubernetes runs here, so the command and the
variables of the chart's pods are run as processes on loopback: they must form one cluster, and keep it across a restart."""

import json
import os
import re
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import yaml
from conda import conda_prefix
from operator_cli import wait_status
from outcome import check, check_equal, run_test, say
from server import ROOT, Server, binary, free_port

CONF = Path(__file__).resolve().parents[3] / "conf"
VALUES = "image=gabion,rootSecret=root,drives.count=2,settings.GABION_SHUTDOWN_DELAY=0"


def output_of(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    check_equal(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


class Marker(BaseHTTPRequestHandler):
    """Stands in for one ConfigMap of the Kubernetes API."""

    content = b"{}"
    status = 200

    def do_GET(self):
        self.send_response(self.status if self.headers["Authorization"] == "Bearer pod-token" else 401)
        self.end_headers()
        self.wfile.write(self.content)

    def do_PATCH(self):
        Marker.content = self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def log_message(self, *_):
        pass


def founds_no_second_cluster(pod):
    for volume in ("0", "1"):
        (pod.directory / volume).rename(pod.directory / f"unmounted{volume}")
    pod.start(wait=False)
    pod.wait_log("the cluster exists", 60)
    Marker.status, Marker.content = 503, b"{}"
    pod.wait_log("returned error: 503", 60)
    check(not list(pod.directory.glob("[01]/*/*")), "the empty volumes were formatted")
    pod.kill()


def make_pod(directory, index, container, api, first=None):
    pod = Server(directory / f"store-{index}", drives=0)
    pod.cluster_address = f"127.0.0.1:{free_port()}"
    first = first or pod
    variables = {each["name"]: each.get("value", f"store-{index}") for each in container["env"]}
    for name, here in {
        "DRIVES": variables["DRIVES"].replace("/drives/", f"{pod.directory}/"),
        "ACCOUNT": str(directory),
        "MARKER_URL": f"http://127.0.0.1:{api.server_port}/marker",
        "PEERS_ADMIN": first.admin_endpoint,
        "PEERS_CLUSTER": first.cluster_address,
        "GABION_LISTEN": f"127.0.0.1:{pod.port}",
        "GABION_ADMIN_LISTEN": f"127.0.0.1:{pod.admin_port}",
        "GABION_CLUSTER_LISTEN": pod.cluster_address,
        "GABION_CLUSTER_ADVERTISE": pod.cluster_address,
        "GABION_ROOT_ACCESS_KEY_FILE": str(directory / "access-key"),
        "GABION_ROOT_SECRET_KEY_FILE": str(directory / "secret-key"),
    }.items():
        check(name in variables, f"the chart does not set {name}")
        variables[name] = here
    pod.command = [word.replace("$$", "$") for word in container["command"]]  # the script ignores further arguments
    pod.credentials_environment, pod.environment = {}, variables | {"PATH": f"{directory}/bin:/usr/bin:/bin"}
    return pod


def run_pods(directory, container):
    (directory / "bin").mkdir()
    os.symlink(os.path.abspath(binary()), directory / "bin/gabion")
    (directory / "access-key").write_text(ROOT.access_key)
    (directory / "secret-key").write_text(ROOT.secret_key)
    (directory / "token").write_text("pod-token")
    (directory / "ca.crt").touch()
    api = HTTPServer(("127.0.0.1", 0), Marker)
    threading.Thread(target=api.serve_forever, daemon=True).start()
    first = make_pod(directory, 0, container, api)
    pods = [first, *(make_pod(directory, index, container, api, first) for index in (1, 2))]
    for is_first_start in (True, False):
        for pod in reversed(pods):
            pod.start(wait=False)
        for pod in pods:
            pod.wait_ready(120)
        wait_status(first, lambda status: (status["nodesUp"], status["drivesUp"]) == (3, 6), "one cluster has all drives")
        if is_first_start:
            check(first.s3().create_bucket("kept").ok and first.s3().put("kept", "key", b"content").ok, "the upload failed")
        check_equal(pods[2].s3().get("kept", "key").body, b"content", "the object, through another pod")
        for pod in pods:
            pod.stop()
    check(not any("unknown variable" in pod.log_tail(10_000) for pod in pods), "the chart sets a variable that is ignored")
    founds_no_second_cluster(first)


def check_values(directory, helm):
    """Values as a file has them, where YAML makes numbers, booleans and lists of them."""
    values = directory / "values.yaml"
    values.write_text("""
        image: gabion
        rootSecret: 20260101
        drives: {size: 107374182400}
        resources: {limits: {memory: 4294967296}}
        settings:
          GABION_ERASE_WITHIN: 7776000
          GABION_SHUTDOWN_DELAY: 0
          GABION_WEBDAV: off
          GABION_REGION:
          GABION_TRUSTED_PROXIES: [10.0.0.0/8, 192.168.0.0/16]
          GABION_LISTEN: "[::]:8000"
          GABION_CLUSTER_LISTEN: 0.0.0.0:8002
          GABION_ROOT_ACCESS_KEY: operator
        """)
    text = output_of(helm, "template", "store", CONF / "helm/gabion", "--values", values)
    check("e+" not in text, f"a number has an exponent:\n{text}")
    pod = next(each for each in yaml.safe_load_all(text) if each["kind"] == "StatefulSet")["spec"]["template"]["spec"]
    container = pod["containers"][0]
    variables = {each["name"]: each.get("value") for each in container["env"]}
    check_equal(len(variables), len(container["env"]), "distinct variables")
    wanted = {"GABION_ERASE_WITHIN": "7776000", "GABION_SHUTDOWN_DELAY": "0", "GABION_WEBDAV": "false", "GABION_REGION": None,
              "GABION_TRUSTED_PROXIES": "10.0.0.0/8,192.168.0.0/16", "GABION_LISTEN": "[::]:8000", "GABION_ROOT_ACCESS_KEY_FILE": None,
              "GABION_CLUSTER_ADVERTISE": "$(POD_NAME).store-nodes.default.svc:8002"}
    check_equal({name: variables.get(name) for name in wanted}, wanted, "the variables")
    check_equal([port["containerPort"] for port in container["ports"]], [8000, 9001, 8002], "the ports")
    check_equal(pod["volumes"][0]["secret"]["secretName"], "20260101", "the name of the Secret")


def check_placement_and_ingress(directory, helm):
    of_pod = {"imagePullSecrets": [{"name": "pull"}], "nodeSelector": {"disks": "many"}, "tolerations": [{"key": "storage"}]}
    volume, mount = {"name": "keys", "secret": {"secretName": "keys"}}, {"name": "keys", "mountPath": "/keys"}
    ingress = {"enabled": True, "className": "edge", "annotations": {"body-size": 0}, "hosts": ["s3.test", "*.s3.test"],
               "tls": [{"secretName": "tls"}]}
    values = directory / "values.yaml"
    values.write_text(yaml.dump(of_pod | {"extraVolumes": [volume], "extraVolumeMounts": [mount], "ingress": ingress}))
    command = (helm, "template", "store", CONF / "helm/gabion", "--set", VALUES)
    check("kind: Ingress" not in output_of(*command), "there is an Ingress by default")
    made = {each["kind"]: each for each in yaml.safe_load_all(output_of(*command, "--values", values))}
    pod, routes = made["StatefulSet"]["spec"]["template"]["spec"], made["Ingress"]["spec"]
    check_equal({name: pod[name] for name in of_pod}, of_pod, "the pod's placement")
    check_equal((pod["volumes"][1:], pod["containers"][0]["volumeMounts"][3:]), ([volume], [mount]), "the extra volumes")
    check_equal({rule["host"]: rule["http"]["paths"][0]["backend"]["service"] for rule in routes["rules"]},
                dict.fromkeys(ingress["hosts"], {"name": "store", "port": {"name": "s3"}}), "the routes")
    check_equal((routes["ingressClassName"], routes["tls"], made["Ingress"]["metadata"]["annotations"]),
                ("edge", ingress["tls"], {"body-size": "0"}), "the Ingress")


def body(directory):
    tools = conda_prefix(sys.argv[1], "kubernetes-helm=4.2.0", "docker-compose=5.5.1") / "bin"
    compose = json.loads(output_of(tools / "docker-compose", "-f", CONF / "container/compose.yaml", "config", "--format", "json"))
    service = compose["services"]["gabion"]
    recipe = Path(service["build"]["context"], service["build"]["dockerfile"]).read_text()
    settings = output_of(binary(), "config", "sample")
    for name in [*service["environment"], *re.findall(r"GABION_\w+", recipe)]:
        check(re.search(rf"\({name}[,)]", settings), f"{name} is no setting")
    output_of(tools / "helm", "lint", "--strict", CONF / "helm/gabion", "--set", VALUES)
    check_values(directory, tools / "helm")
    check_placement_and_ingress(directory, tools / "helm")
    documents = yaml.safe_load_all(output_of(tools / "helm", "template", "store", CONF / "helm/gabion", "--set", VALUES))
    stateful = next(document for document in documents if document["kind"] == "StatefulSet")
    run_pods(directory, stateful["spec"]["template"]["spec"]["containers"][0])
    say("the chart's pods form a cluster")


if __name__ == "__main__":
    run_test(body)
