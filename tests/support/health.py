"""Reads the JSON of `gabion admin cluster status`, and waits for a cluster to settle."""

import time

from outcome import check


def codes(status):
    return {problem["code"] for problem in status["problems"]}


def survives(status):
    """The numbers of nodes and of drives that every object survives."""
    return status["redundancy"]["survivesNodes"], status["redundancy"]["survivesDrives"]


def summary(status):
    """The safety line as it would be if the drives of a test did not share one device."""
    return status["redundancy"]["summary"].rpartition("; on separate devices, ")[2].replace("would survive", "survives")


def unsettled(status, healthy):
    """Why the cluster has not settled; empty if it has."""
    if status is None:
        return ["no node reports the status"]
    reasons = [f"the {job['type']} job {job['name']} is {job['state']}" for job in status["jobs"]]
    # AUDIT_LOST reports a past event, such as a start from drives that were copied while the node ran.
    reasons += [f"{problem['code']}: {problem['message']}" for problem in status["problems"]
                if (healthy and problem["code"] != "AUDIT_LOST") or problem["code"] in ("REPAIR_WAITING", "STATUS_INCOMPLETE")]
    if healthy and not status["redundancy"]["known"]:
        reasons.append("the redundancy is not known")
    return reasons


def wait_settled(store, also=lambda status: True, healthy=True, seconds=300):
    """Waits until a Server or Cluster has no open job, no block that waits for repair and no health problem. Returns that status.

    `also` is a further condition on it: give one if the cluster may not have noticed the test's last step yet. With healthy=False
    the problems that no background work ends may stay, such as a node that is out.
    """
    end = time.monotonic() + seconds
    while True:
        status = store.cluster_status()
        reasons = unsettled(status, healthy)
        if not reasons and also(status):
            return status
        why = "; ".join(reasons) or f"the test expects another status than {status}"
        check(time.monotonic() < end, f"after {seconds} s the cluster has not settled: {why}")
        time.sleep(0.3)
