// SetupWindow signs in and adds a folder. It is the first-run window. For the main thread; it must outlive the main loop.
#pragma once

#include <functional>
#include <vector>

#include "client/sync/tray/answers.h"
#include "client/sync/tray/forms.h"
#include "client/sync/tray/widgets.h"

namespace gabion::sync::tray {

class SetupWindow {
 public:
  SetupWindow(Forms& forms, std::function<void()> added);

  // Starts at the choice of the disk if the computer is signed in.
  void present(const SyncState& state);

 private:
  using TakeText = std::function<void(const std::string&)>;
  GtkWidget* make_sign_in_page();
  GtkWidget* make_folder_page();
  void show_page(GtkWidget* page, GtkWidget* focus);
  // Runs a command while the form is disabled, and shows its error or passes on its output. `failed` takes the error instead.
  void submit(std::vector<std::string> arguments, const std::string& input, TakeText done, TakeText failed = nullptr);
  void sign_in();
  void offer_disks(const std::string& json);
  void suggest_folder();
  void browse();
  void add_folder();

  Forms& forms_;
  std::function<void()> added_;
  std::vector<DiskChoice> disks_;
  bool is_first_folder_ = true;
  std::string suggestion_;

  GtkWidget* window_;
  GtkWidget* pages_ = gtk_stack_new();
  GtkWidget* sign_in_page_;
  GtkWidget* folder_page_;
  GtkWidget* server_ = gtk_entry_new();
  GtkWidget* user_ = gtk_entry_new();
  GtkWidget* password_ = gtk_entry_new();
  GtkWidget* code_ = gtk_entry_new();
  GtkWidget* tenant_ = gtk_entry_new();
  GtkWidget* disk_ = gtk_combo_box_text_new();
  GtkWidget* folder_ = gtk_entry_new();
  GtkWidget* on_demand_ = gtk_check_button_new();
  GtkWidget* error_ = make_label("", Style::error);
  GtkWidget* spinner_ = gtk_spinner_new();
  GtkWidget* back_;
  GtkWidget* next_;
};

}  // namespace gabion::sync::tray
