// LoginPause keeps a node from repeating a login that Vault has refused, also after a restart: the rest of the pause is noted on
// the drives. Only time that the node has run counts, so a wrong wall clock neither ends nor extends a pause. Blocks; one thread
// at a time. The clock must outlive it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/disk/disk.h"

namespace gabion::serve {

inline constexpr const char* kLoginPauseFile = "vault.pause";

// `login` is a hexadecimal digest of the credentials and of where they are sent. A pause holds for one login only.
class LoginPause {
 public:
  LoginPause(std::vector<std::string> drives, Clock& clock) : drives_(std::move(drives)), clock_(clock) {}

  // Why the login must wait; absent if it may be tried.
  std::optional<std::string> check(const std::string& login);
  // Begins a pause, and returns what check() will say. `locked`: Vault refuses every login of the role.
  std::string note_refusal(const std::string& login, const std::string& reason, bool locked);
  void note_success();

 private:
  std::vector<std::unique_ptr<Disk>> open_drives() const;
  void load();
  void save();
  std::string explanation() const;
  std::uint64_t minutes_left() const;

  const std::vector<std::string> drives_;
  Clock& clock_;
  std::string saved_;  // what the drives have; empty: nothing
  std::string login_, reason_;
  Duration length_{};
  TimePoint end_ = TimePoint::min();
};

}  // namespace gabion::serve
