// SetupDialog signs in and adds a folder. It is the first-run window. For the main thread.
#pragma once

#include <functional>
#include <vector>
#include "client/sync/tray/forms.h"
#include "client/sync/tray/windows/window.h"

namespace gabion::sync::tray {

class SetupDialog final : public Dialog {
 public:
  SetupDialog(Forms& forms, std::function<void()> added);

  // Starts at the choice of the disk if the computer is signed in.
  void present(const SyncState& state);

 private:
  using TakeText = std::function<void(const std::string&)>;
  enum class Page { sign_in, folder };

  void on_command(int control, int event) override;
  void show_page(Page page);
  std::string typed_in(int control) const;
  const DiskChoice* chosen_disk() const;
  // Runs a command while the buttons are disabled, and shows its error or passes on its output. `failed` takes the error instead.
  void submit(std::vector<std::string> arguments, const std::string& input, TakeText done, TakeText failed = nullptr);
  void sign_in();
  void offer_disks(const std::string& json);
  void suggest_folder();
  void browse();
  void add_folder();

  Forms& forms_;
  std::function<void()> added_;
  Page page_ = Page::sign_in;
  std::vector<DiskChoice> disks_;
  std::string suggestion_;
  bool is_first_folder_ = true;
  bool is_busy_ = false;
};

}  // namespace gabion::sync::tray
