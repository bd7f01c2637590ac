"""The alert rules pass their promtool tests and have a runbook each. A real Prometheus scrapes a node, and every query of the
Grafana dashboard returns data."""

import json
import re
import subprocess
import urllib.parse
import urllib.request
from pathlib import Path

from outcome import at_end, check, check_equal, need, run_test, say, wait_until
from server import Server, free_port

REPOSITORY = Path(__file__).resolve().parents[3]
RULES = REPOSITORY / "conf/prometheus/alerts.yml"
DASHBOARD = REPOSITORY / "conf/grafana/gabion.json"
# A standalone node without TLS, a sealed start or replication lacks these. The source must register them.
ONLY_WHEN_USED = ("gabion_replication_", "gabion_tls_", "gabion_sealed")


def promtool(*arguments, stdin=b""):
    done = subprocess.run(["promtool", *arguments], input=stdin, capture_output=True, timeout=300, check=False)
    check_equal(done.returncode, 0, f"promtool {arguments}: {done.stdout.decode()}{done.stderr.decode()}")


def rules():
    promtool("check", "rules", RULES)
    promtool("test", "rules", RULES.with_name("alerts_test.yml"))
    alerts = re.findall(r"- alert: (\w+)", RULES.read_text())
    tested = re.findall(r"- alertname: (\w+)", RULES.with_name("alerts_test.yml").read_text())
    check_equal(tested, alerts, "the alerts that a test fires")
    check_equal(re.findall(r"^## (\w+)", (REPOSITORY / "docs/operate/alerts.md").read_text(), re.M), alerts, "the runbooks")
    check_equal(
        re.findall(r"/docs/operate/alerts\.md#(\w+)", RULES.read_text()), [name.lower() for name in alerts], "their links"
    )
    say(f"{len(alerts)} alerts")


def names(server):
    served = {sample.partition("{")[0] for sample in server.metrics()}
    sources = "".join(
        path.read_text() for folder in ("server", "maintenance", "gateway") for path in (REPOSITORY / folder).rglob("*.cc")
    )
    for name in set(re.findall(r"\b(?:gabion|process)_\w+", RULES.read_text() + DASHBOARD.read_text())) - served:
        check(name.startswith(ONLY_WHEN_USED) and f'"{name}"' in sources, f"there is no metric {name}")
    check("# TYPE process_cpu_seconds_total counter" in server.admin("/metrics")[2].decode(), "the CPU time is no counter")


def dashboard(directory, server):
    port, config = free_port(), directory / "prometheus.yml"
    scrape = {"job_name": "gabion", "static_configs": [{"targets": [f"127.0.0.1:{server.admin_port}"]}]}
    config.write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [scrape]}))
    command = [
        "prometheus",
        f"--config.file={config}",
        f"--storage.tsdb.path={directory}/tsdb",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    process = subprocess.Popen([*command, "--log.level=warn"], stdin=subprocess.DEVNULL)
    at_end.extend([process.kill, process.wait])
    s3 = server.s3()
    check(s3.create_bucket("watched").ok, "the bucket is not created")

    def has_data(query):
        check(s3.put("watched", "key", bytes(200_000)).ok, "an upload failed")
        for variable, value in (("$job", "gabion"), ("$instance", ".*"), ("$__rate_interval", "1m")):
            query = query.replace(variable, value)
        try:
            with urllib.request.urlopen(
                f"http://127.0.0.1:{port}/api/v1/query?{urllib.parse.urlencode({'query': query})}"
            ) as answer:
                values = [series["value"][1] for series in json.load(answer)["data"]["result"]]
        except OSError as error:
            check(getattr(error, "code", 503) == 503, f"{query}: {error}")
            return False
        return "gabion_replication_" in query or any(value != "NaN" for value in values)

    queries = [target["expr"] for panel in json.loads(DASHBOARD.read_text())["panels"] for target in panel["targets"]]
    for query in queries:
        wait_until(lambda: has_data(query), 90, f"{query} has data", step=0.5)
    say(f"{len(queries)} queries")


def body(directory):
    need("prometheus", "promtool")
    rules()
    with Server(directory / "server", drives=2) as server:
        dashboard(directory, server)
        names(server)


if __name__ == "__main__":
    run_test(body)
