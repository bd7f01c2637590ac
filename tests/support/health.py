"""Reads the JSON of `gabion admin cluster status`."""


def codes(status):
    return {problem["code"] for problem in status["problems"]}


def survives(status):
    """The numbers of nodes and of drives that every object survives."""
    return status["redundancy"]["survivesNodes"], status["redundancy"]["survivesDrives"]


def summary(status):
    """The safety line without the remark that the drives of a test share a device."""
    return status["redundancy"]["summary"].partition(";")[0]


def settled(status):
    """No job is open, nothing is wrong, and the redundancy is known."""
    return status["health"] == "ok" and not status["jobs"] and status["redundancy"]["known"]
