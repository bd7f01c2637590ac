// Forms asks the user for what a request needs, and carries it out. It is the same on every desktop. For the main thread; it must
// outlive the main loop.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/sync/tray/answers.h"
#include "client/sync/tray/commands.h"
#include "client/sync/tray/form.h"

namespace gabion::sync::tray {

class Forms {
 public:
  using Words = std::vector<std::string>;
  using TakeOptions = std::function<void(const Words&)>;

  // `view` and `state` must outlive it. `report` gets the result of each request that has changed something.
  Forms(FormView& view, const SyncState& state, CommandDone report);

  // Offers what can be done with the synced folder at `path`.
  void manage(const std::string& path);
  void limit_bandwidth();
  void retry() const;
  // At the server of the first folder that needs it.
  void sign_in_again();
  // The withheld items that the status lists now.
  void upload_all();

  // If the server's certificate is not trusted, offers to trust it and then calls `trusted`. If it is, calls `otherwise`.
  void offer_trust(const std::string& server, const std::function<void()>& trusted, const std::function<void()>& otherwise);
  // Calls `add` with more options for that command: at once if the disk fits, and otherwise when the user has chosen some.
  void make_fit(const DiskChoice& disk, const Fit& fit, const TakeOptions& add);

 private:
  void present(Form form);
  // Runs the commands in turn. After a failure, it shows the form again with the error.
  void submit(const Form& form, std::vector<Words> commands, const std::string& input = "", std::function<void()> done = nullptr);
  // `target` is a synced folder or the URL of a disk.
  void choose_subfolders(const std::string& target, std::optional<std::uint64_t> room, const TakeOptions& chosen);
  void confirm_removal(const FolderState& folder);

  FormView& view_;
  const SyncState& state_;
  CommandDone report_;
  std::uint64_t presented_ = 0;  // tells whether a form has been replaced
};

}  // namespace gabion::sync::tray
