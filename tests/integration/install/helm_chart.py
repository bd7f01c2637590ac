"""The Helm chart under a real API server and StatefulSet controller, with its pods in podman: installation with TLS, a rolling
update after a lost volume, and scaling down and up."""

import os
import shutil

import yaml
from engine import run_engine_test
from kubernetes import SERVICE, TOOLS, Kubernetes
from nginx import make_certificate
from outcome import check, check_equal, say, wait_until
from roots import REPOSITORY, output_of
from s3 import S3, unverified_tls
from server import ROOT

CONF = REPOSITORY / "conf"
VALUES = "image=gabion,rootSecret=root,drives.count=2,settings.GABION_SHUTDOWN_DELAY=0"
OBJECTS = {f"key{number}": os.urandom(200_000) for number in range(20)}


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
    values.write_text(yaml.dump(of_pod | {"podAnnotations": {"team": 7}, "service": {"annotations": {"internal": True}}, "extraVolumes": [volume], "extraVolumeMounts": [mount], "ingress": ingress}))
    command = (helm, "template", "store", CONF / "helm/gabion", "--set", VALUES)
    check("kind: Ingress" not in output_of(*command), "there is an Ingress by default")
    made = {each["kind"]: each for each in yaml.safe_load_all(output_of(*command, "--values", values))}
    check_equal(made["StatefulSet"]["spec"]["template"]["metadata"]["annotations"]["team"], "7", "the pod's annotation")
    check('"internal": "true"' in output_of(*command, "--values", values), "the Service's annotation")
    pod, routes = made["StatefulSet"]["spec"]["template"]["spec"], made["Ingress"]["spec"]
    check_equal({name: pod[name] for name in of_pod}, of_pod, "the pod's placement")
    check_equal((pod["volumes"][1:], pod["containers"][0]["volumeMounts"][3:]), ([volume], [mount]), "the extra volumes")
    check_equal({rule["host"]: rule["http"]["paths"][0]["backend"]["service"] for rule in routes["rules"]},
                dict.fromkeys(ingress["hosts"], {"name": "store", "port": {"name": "s3"}}), "the routes")
    check_equal((routes["ingressClassName"], routes["tls"], made["Ingress"]["metadata"]["annotations"]),
                ("edge", ingress["tls"], {"body-size": "0"}), "the Ingress")


class Release:
    def __init__(self, directory, engine):
        self.engine, self.kubernetes = engine, Kubernetes(directory, engine)
        (directory / "tls").mkdir()
        chain, key = make_certificate(directory / "tls", "DNS:s3.example.com")
        create = ("create", "secret")
        self.kubernetes.kubectl(*create, "tls", "certificate", f"--cert={chain}", f"--key={key}")
        self.kubernetes.kubectl(*create, "generic", "more", "--from-literal=GABION_DOMAINS=s3.example.com")
        self.kubernetes.kubectl(*create, "generic", "root", f"--from-literal=access-key={ROOT.access_key}",
                                f"--from-literal=secret-key={ROOT.secret_key}")

    def apply(self, values):
        self.kubernetes.helm("upgrade", "--install", "store", CONF / "helm/gabion", "--set",
                             f"image=gabion,rootSecret=root,tlsSecret=certificate,envFrom[0].secretRef.name=more,{values}")

    def wait(self, replicas):
        self.kubernetes.kubectl("rollout", "status", "statefulset/store", "--timeout=10m")
        wait_until(lambda: len(self.kubernetes.ready) == len(self.kubernetes.running) == replicas, 300, f"{replicas} pods", step=1)

    def admin(self, *arguments, pod="store-0"):
        return self.engine.admin(pod, *arguments)

    def check_health(self, nodes):
        def is_healthy():
            status = self.engine.status("store-0")
            return (status.get("health"), status.get("nodes")) == ("ok", nodes)

        wait_until(is_healthy, 180, f"{nodes} healthy nodes", step=1)
        check({key: service().get("kept", key).body for key in OBJECTS} == OBJECTS, "the objects")


def service():
    return S3(SERVICE, 9000, ROOT, tls=unverified_tls())


def check_update_after_lost_volume(release):
    kubernetes, stopped = release.kubernetes, []

    def before_stop(name):
        if stopped:
            verdict = release.engine.attempt("exec", name, "curl", "-fk", "https://localhost:9001/health/cluster?maintenance=true")
            check(verdict.returncode == 0, f"{name} is stopped too early: {verdict}")
        else:
            volume = kubernetes.directory / f"volumes/drive0-{name}"
            volume.rename(volume.with_name("lost"))
        stopped.append(name)

    kubernetes.before_stop = before_stop
    release.apply("replicas=3,settings.GABION_SHUTDOWN_DELAY=1s")
    release.wait(3)
    kubernetes.before_stop = lambda name: None
    check_equal(stopped, ["store-2", "store-1", "store-0"], "the pods that were updated")
    [lost] = [line.split()[0] for line in release.admin("node", "ls").splitlines() if "out" in line.split("\t")[1]]
    release.admin("node", "remove", lost, "--yes")
    release.check_health(3)


def check_scaling(release):
    for replicas in (4, 3, 4):
        if replicas == 3:
            release.admin("node", "drain", "store-3", "--wait", "--yes")
        release.apply(f"replicas={replicas},settings.GABION_SHUTDOWN_DELAY=1s")
        release.wait(replicas)
        if replicas == 3:
            release.admin("node", "remove", "store-3", "--yes")
        release.check_health(replicas)


def check_no_second_cluster(release):
    release.apply("replicas=0")
    wait_until(lambda: not release.kubernetes.running, 300, "no pod runs", step=1)
    volume = release.kubernetes.directory / "volumes/drive0-store-0"
    shutil.rmtree(volume)
    release.apply("replicas=1")
    wait_until(lambda: "the cluster exists" in release.engine.log("store-0"), 120, "the first pod waits", step=1)
    check(not list(volume.glob("drive0/*")), "the empty volume was formatted")


def body(directory, engine):
    output_of(TOOLS / "helm", "lint", "--strict", CONF / "helm/gabion", "--set", VALUES)
    check_values(directory, TOOLS / "helm")
    check_placement_and_ingress(directory, TOOLS / "helm")
    release = Release(directory, engine)
    release.apply("replicas=3")
    release.wait(3)
    check(service().create_bucket("kept").ok and all(service().put("kept", *each).ok for each in OBJECTS.items()), "the uploads")
    release.check_health(3)
    check_equal(engine.podman("exec", "store-1", "printenv", "GABION_DOMAINS"), "s3.example.com\n", "a variable from a Secret")
    check("unknown variable" not in engine.log("store-0"), "the chart sets a variable that is ignored")
    doctor = engine.attempt("exec", "store-0", "gabion", "admin", "doctor").stdout
    check("ok\tmounts" in doctor, f"doctor: {doctor}")
    for step in (check_update_after_lost_volume, check_scaling, check_no_second_cluster):
        say(step.__name__)
        step(release)


run_engine_test(body)
