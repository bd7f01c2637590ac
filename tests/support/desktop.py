"""A desktop of a test's own: an X server, a session bus, and stand-ins for the panel and the notification service.

With GABION_TRAY_SCREENSHOTS set to a folder, screenshot() saves there.
"""

import os
import signal
import subprocess
import sys
import threading
from pathlib import Path

from gi.repository import Gio, GLib

from outcome import at_end, check, need, wait_until

SECONDS = 60
# It starts no services, so that nothing of the machine's own desktop takes part.
BUS_CONFIG = """<busconfig><type>session</type><listen>unix:dir={}</listen>
<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy></busconfig>"""
INTERFACES = Gio.DBusNodeInfo.new_for_xml("""<node>
<interface name="org.kde.StatusNotifierWatcher">
  <method name="RegisterStatusNotifierItem"><arg type="s" direction="in"/></method>
</interface>
<interface name="org.freedesktop.Notifications">
  <method name="Notify">
    <arg type="s" direction="in"/><arg type="u" direction="in"/><arg type="s" direction="in"/><arg type="s" direction="in"/>
    <arg type="s" direction="in"/><arg type="as" direction="in"/><arg type="a{sv}" direction="in"/><arg type="i" direction="in"/>
    <arg type="u" direction="out"/>
  </method>
  <method name="CloseNotification"><arg type="u" direction="in"/></method>
</interface></node>""").interfaces
NOTIFICATIONS = "/org/freedesktop/Notifications"
SAVE_WINDOW = """
import sys, gi
gi.require_versions({"Gdk": "3.0", "GdkX11": "3.0"})
from gi.repository import Gdk, GdkX11
window = GdkX11.X11Window.foreign_new_for_display(Gdk.Display.get_default(), int(sys.argv[1]))
Gdk.pixbuf_get_from_window(window, 0, 0, window.get_width(), window.get_height()).savev(sys.argv[2], "png", [], [])
"""
PRINT_CLIPBOARD = """
import gi
gi.require_versions({"Gdk": "3.0", "Gtk": "3.0"})
from gi.repository import Gdk, Gtk
print(Gtk.Clipboard.get(Gdk.SELECTION_CLIPBOARD).wait_for_text() or "", end="")
"""


def end_group(process):
    """Ends a process that leads a session, and its children."""
    try:
        os.killpg(process.pid, signal.SIGTERM)
    except ProcessLookupError:
        pass
    process.wait()


class Desktop:
    def __init__(self, directory):
        need("Xvfb", "xdotool", "dbus-daemon")
        self.directory = directory
        directory.mkdir()
        (directory / "bus.conf").write_text(BUS_CONFIG.format(directory))
        display = self._serve("Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-noreset", "-screen", "0", "1280x900x24")
        address = self._serve("dbus-daemon", "--print-address", f"--config-file={directory}/bus.conf")
        self.environment = {"DISPLAY": f":{display}", "DBUS_SESSION_BUS_ADDRESS": address, "NO_AT_BRIDGE": "1",
                            "GSETTINGS_BACKEND": "memory", "GIO_USE_VFS": "local", "LANG": "C.UTF-8"}
        self.item = None  # the bus name and the path of the tray icon
        self.notifications = []  # the title and the body of each; its id is its position, from 1
        self.closed = []
        flags = Gio.DBusConnectionFlags.AUTHENTICATION_CLIENT | Gio.DBusConnectionFlags.MESSAGE_BUS_CONNECTION
        self.bus = Gio.DBusConnection.new_for_address_sync(address, flags, None, None)
        for interface, path in zip(INTERFACES, ("/StatusNotifierWatcher", NOTIFICATIONS)):
            self.bus.register_object(path, interface, self._answer, None, None)
            self._call("org.freedesktop.DBus", "/", "org.freedesktop.DBus", "RequestName", "(su)", interface.name, 0)
        threading.Thread(target=GLib.MainLoop().run, daemon=True).start()
        self.xdotool("mousemove", "0", "0")  # or a tooltip opens, which has the title of the program

    def _serve(self, *command):
        """The first line that the server prints."""
        with open(self.directory / "log", "ab") as log:
            process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, text=True, start_new_session=True)
        at_end.append(lambda: end_group(process))
        line = process.stdout.readline().strip()
        check(line, f"{command[0]} did not start: {(self.directory / 'log').read_text()}")
        return line

    def _answer(self, _bus, sender, _path, _interface, method, arguments, invocation):
        if method == "Notify":
            self.notifications.append((arguments[3], arguments[4]))
            return invocation.return_value(GLib.Variant("(u)", (len(self.notifications),)))
        if method == "CloseNotification":
            self.closed.append(arguments[0])
        else:
            self.item = (sender, arguments[0])
        return invocation.return_value(None)

    def _call(self, name, path, interface, method, signature, *arguments):
        return self.bus.call_sync(name, path, interface, method, GLib.Variant(signature, arguments), None,
                                  Gio.DBusCallFlags.NONE, SECONDS * 1000, None).unpack()

    def icon_property(self, name):
        item = wait_until(lambda: self.item, SECONDS, "there is a tray icon")
        return self._call(*item, "org.freedesktop.DBus.Properties", "Get", "(ss)", "org.kde.StatusNotifierItem", name)[0]

    def _call_menu(self, *call):
        path = self.icon_property("Menu")
        return self._call(self.item[0], path, "com.canonical.dbusmenu", *call)

    def menu(self):
        """The ids of the visible items by their text, as a panel shows it. Those of a submenu are "PARENT > TEXT"."""
        def walk(items, prefix):
            for number, properties, children in items:
                if properties.get("visible", True) and "label" in properties:
                    text = prefix + "_".join(part.replace("_", "") for part in properties["label"].split("__"))
                    yield text, number
                    yield from walk(children, f"{text} > ")
        return dict(walk(self._call_menu("GetLayout", "(iias)", 0, -1, [])[1][2], ""))

    def wait_item(self, text):
        return wait_until(lambda: self.menu().get(text), SECONDS, f"the menu has {text!r}", 0.1)

    def choose(self, text):
        self._call_menu("Event", "(isvu)", self.wait_item(text), "clicked", GLib.Variant("i", 0), 0)

    def wait_notification(self, title):
        """Its id."""
        def find():
            return next((number for number, shown in enumerate(self.notifications, 1) if shown[0] == title), None)
        return wait_until(find, SECONDS, f"a notification says {title!r}")

    def click_notification(self, number):
        self.bus.emit_signal(None, NOTIFICATIONS, INTERFACES[1].name, "ActionInvoked", GLib.Variant("(us)", (number, "default")))

    def xdotool(self, *arguments):
        return subprocess.run(["xdotool", *arguments], env=os.environ | self.environment, stdout=subprocess.PIPE, text=True,
                              check=False, timeout=SECONDS).stdout.strip()

    def find_window(self, title):
        return self.xdotool("search", "--onlyvisible", "--name", f"^{title}$")

    def focus(self, title):
        window = wait_until(lambda: self.find_window(title), SECONDS, f"the window {title!r} is open", 0.1)
        self.xdotool("windowraise", window, "windowfocus", "--sync", window)
        return window

    def press(self, *keys):
        self.xdotool("key", *keys)

    def fill(self, access_key, text):
        self.press(f"alt+{access_key}", "ctrl+a", "BackSpace")
        self.xdotool("type", "--delay", "1", "--", text)

    def copy_text(self):
        """That of the focused entry, or what was copied before."""
        self.press("ctrl+a", "ctrl+c")
        return subprocess.run([sys.executable, "-c", PRINT_CLIPBOARD], env=self.environment, stdout=subprocess.PIPE, check=True,
                              timeout=SECONDS).stdout.decode()

    def screenshot(self, title, name):
        if folder := os.environ.get("GABION_TRAY_SCREENSHOTS"):
            window = self.focus(title)
            Path(folder).mkdir(exist_ok=True)
            self.xdotool("sleep", "2")  # for the next status and for animations
            subprocess.run([sys.executable, "-c", SAVE_WINDOW, window, f"{folder}/{name}.png"], env=self.environment, check=True)
