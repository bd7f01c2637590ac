"""An idle server writes to none of its drives for hours. Its clocks are moved on in steps."""

from disk_tenant import Tenant
from load import KIB
from outcome import check, run_test, say
from scenario import filled
from server import pause
from shifted import SharedShift

STEP = 900
HOUR = 3600


def changes_of(server):
    return {(path, path.stat().st_mtime_ns) for drive in server.drives for path in drive.rglob("*") if path.suffix != ".new"}


def body(directory):
    clock = SharedShift(directory / "clock")
    server, _ = filled(directory / "server", sizes=(300, 100 * KIB), environment=clock.environment | {"CLOCK_SHIFT_STEADY": "1"})
    Tenant(server, "acme").api.create("photos")
    seen, written_at = set(), []
    quiet_steps = 0
    while clock.seconds < 14 * HOUR and len(written_at) < 40:
        # What follows a write within minutes must not be spread over hours.
        clock.set(clock.seconds + (STEP if quiet_steps >= 6 else 25))
        pause(0.6)
        now = changes_of(server)
        quiet_steps = quiet_steps + 1 if now == seen else 0
        if now != seen:
            written_at.append(clock.seconds)
            say(f"after {clock.seconds // 60} minutes: {sorted({path.name for path, _ in now - seen})[:8]}")
        seen = now
    server.kill()
    rest = max(later - earlier for earlier, later in zip(written_at, written_at[1:]))
    check(rest >= 5 * HOUR, f"the longest rest between two writes was {rest // 60} minutes")


if __name__ == "__main__":
    run_test(body)
