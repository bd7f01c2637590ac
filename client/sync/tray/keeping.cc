#include "client/sync/tray/keeping.h"

#include <gtk/gtk.h>

#include <algorithm>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {

std::string title_of(Keeping how) {
  if (how == Keeping::pin) return tr("Always keep on this computer", "始终保留在本机");
  return how == Keeping::unpin ? tr("Stop keeping", "取消保留") : tr("Free up space", "释放空间");
}

std::vector<std::string> ask_for_keeping(Keeping how, const SyncState& state) {
  // With one of GTK's own responses, the button would open a folder instead of choosing it.
  constexpr int kChosen = 1;
  const auto first = std::ranges::find_if(state.folders, &FolderState::is_on_demand);
  if (first == state.folders.end()) return {};
  GtkWidget* dialog =
      gtk_file_chooser_dialog_new(title_of(how).c_str(), nullptr, GTK_FILE_CHOOSER_ACTION_OPEN, tr("_Cancel", "取消(_C)").c_str(),
                                  GTK_RESPONSE_CANCEL, tr("_Apply to selection", "应用于所选项(_A)").c_str(), kChosen, nullptr);
  gtk_dialog_set_default_response(GTK_DIALOG(dialog), kChosen);
  GtkFileChooser* chooser = GTK_FILE_CHOOSER(dialog);
  gtk_file_chooser_set_select_multiple(chooser, TRUE);
  gtk_file_chooser_set_current_folder(chooser, first->path.c_str());
  GSList* paths = nullptr;
  while (paths == nullptr && gtk_dialog_run(GTK_DIALOG(dialog)) == kChosen) paths = gtk_file_chooser_get_filenames(chooser);
  gtk_widget_destroy(dialog);
  if (paths == nullptr) return {};
  std::vector<std::string> arguments{how == Keeping::pin ? "pin" : how == Keeping::unpin ? "unpin" : "free", "--"};
  for (const GSList* path = paths; path != nullptr; path = path->next)
    arguments.emplace_back(static_cast<const char*>(path->data));
  g_slist_free_full(paths, g_free);
  return arguments;
}

}  // namespace gabion::sync::tray
