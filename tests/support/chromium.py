"""How tests start a real browser."""


def chromium_command(profile, *more):
    """Without a window, and without what it would ask of other hosts. It opens only the test's own page, and its sandbox starts
    neither for root nor in a chroot."""
    return ["chromium", "--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--no-first-run",
            "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
            "--no-sandbox", f"--user-data-dir={profile}", *more]
