"""How tests start a real browser."""

import os


def chromium_command(profile, *more):
    """Without a window, and without what it would ask of other hosts. It does not run as root in its sandbox."""
    return ["chromium", "--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--no-first-run",
            "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
            *(["--no-sandbox"] if os.geteuid() == 0 else []), f"--user-data-dir={profile}", *more]
