// gabion-sync-tray: the tray icon and the windows of the sync client. A second start shows the window of the first.
#include <fmt/format.h>

#include <csignal>
#include <exception>
#include <string_view>
#include <utility>

#include "client/sync/tray/tray.h"

namespace {

using gabion::sync::tray::Tab;
using gabion::sync::tray::Tray;

// Also the name of the desktop entry, by which desktops match windows and notifications to it.
constexpr const char* kApplicationId = "org.gabion.Sync";
constexpr const char* kUsage = R"(Usage: gabion-sync-tray [--autostart]

Shows the state of gabion-sync in the tray, and sets up the first folder.

  --autostart  Open no window, and exit if no folder is synced
  --version    Print the version
)";

// In the build folder the icons lie beside the program.
std::string uninstalled_icons() {
  std::string folder = gabion::sync::tray::program_folder() + "/gabion-sync-icons";
  if (!g_file_test(folder.c_str(), G_FILE_TEST_IS_DIR)) return "";
  gtk_icon_theme_append_search_path(gtk_icon_theme_get_default(), folder.c_str());
  return folder;
}

void on_show(GSimpleAction*, GVariant* tab, gpointer tray) {
  const int number = g_variant_get_int32(tab);
  static_cast<Tray*>(tray)->show_status(number >= 0 && number <= static_cast<int>(Tab::deletions) ? static_cast<Tab>(number)
                                                                                                  : Tab::recent);
}

int run_tray(bool is_autostart) {
  g_autoptr(GtkApplication) owner = gtk_application_new(kApplicationId, G_APPLICATION_DEFAULT_FLAGS);
  GApplication* application = G_APPLICATION(owner);
  g_autoptr(GError) error = nullptr;
  if (!g_application_register(application, nullptr, &error)) {
    fmt::print(stderr, "gabion-sync-tray: {}\n", error->message);
    return 1;
  }
  if (g_application_get_is_remote(application)) return is_autostart ? 0 : g_application_run(application, 0, nullptr);

  gtk_window_set_default_icon_name("gabion-sync");
  Tray tray(application, uninstalled_icons());
  g_autoptr(GSimpleAction) show = g_simple_action_new(gabion::sync::tray::kShowAction, G_VARIANT_TYPE_INT32);
  g_signal_connect(show, "activate", G_CALLBACK(on_show), &tray);
  g_action_map_add_action(G_ACTION_MAP(application), G_ACTION(show));
  // The first activation is that of this start.
  gabion::sync::tray::on_signal(application, "activate", [&] {
    if (!std::exchange(is_autostart, false)) tray.open();
  });
  g_application_hold(application);
  return g_application_run(application, 0, nullptr);
}

}  // namespace

int main(int count, char** arguments) try {
  const std::string_view option = count == 2 ? arguments[1] : "";
  if (option == "--version" || option == "--help" || option == "-h") {
    fmt::print("{}", option == "--version" ? GABION_VERSION "\n" : kUsage);
    return 0;
  }
  if (count > 1 && option != "--autostart") {
    fmt::print(stderr, "{}", kUsage);
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  g_set_prgname(kApplicationId);
  g_set_application_name("Gabion Sync");
  if (!gtk_init_check(nullptr, nullptr)) {
    fmt::print(stderr, "gabion-sync-tray: Cannot open the display. Without a desktop, use gabion-sync.\n");
    return 1;
  }
  return run_tray(option == "--autostart");
} catch (const std::exception& failure) {
  g_printerr("gabion-sync-tray: %s\n", failure.what());
  return 1;
}
