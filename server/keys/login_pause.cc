#include "server/keys/login_pause.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "common/text.h"
#include "server/keys/kept_text.h"

namespace gabion::serve {
namespace {

// Five failed logins lock a role for all nodes, and Vault forgets failures 15 minutes after the last one.
constexpr Duration kFirstLoginPause = std::chrono::minutes(20), kLongestLoginPause = std::chrono::hours(6);
// Logins that are refused because of that lock do not count.
constexpr Duration kLockedPause = std::chrono::minutes(5);
constexpr std::uint64_t kSavedMinutesMax = kFirstLoginPause / std::chrono::minutes(1);
constexpr std::size_t kRefusalReasonMax = 1000;

}  // namespace

// A directory that is no drive, such as an empty mount point, must stay empty.
std::vector<std::unique_ptr<Disk>> LoginPause::open_drives() const {
  std::vector<std::unique_ptr<Disk>> out;
  for (const std::string& path : drives_) {
    auto drive = PosixDisk::open_root(path);
    if (drive && chunkserver::read_identity(**drive)) out.push_back(std::move(*drive));
  }
  return out;
}

// The text is "LOGIN MINUTES REASON". A drive that was away may have an older one, so the longest pause of this login counts.
void LoginPause::load() {
  for (const auto& drive : open_drives()) {
    const std::string text = read_kept({drive.get()}, kLoginPauseFile, NodeKey()).value_or("");
    const std::vector<std::string_view> words = split(text, ' ');
    if (words.size() < 3 || words[0] != login_) continue;
    const std::uint64_t minutes = std::min(parse_u64(words[1]).value_or(0), kSavedMinutesMax);
    if (minutes <= minutes_left()) continue;
    end_ = clock_.now() + std::chrono::minutes(minutes);
    reason_ = text.substr(words[0].size() + words[1].size() + 2);
    saved_ = text;
  }
}

// After a restart the node waits only as long as Vault remembers, because it cannot know for how long it was stopped.
void LoginPause::save() {
  const std::string text = fmt::format("{} {} {}", login_, std::min(minutes_left(), kSavedMinutesMax), reason_);
  if (text == saved_) return;
  saved_ = text;
  for (const auto& drive : open_drives()) {
    const auto kept = keep_text({drive.get()}, kLoginPauseFile, NodeKey(), text);
    if (!kept) LOG(warn, "serve", "a drive does not record the refused Vault login", field("error", kept.error().message));
  }
}

std::uint64_t LoginPause::minutes_left() const {
  const TimePoint now = clock_.now();
  return now < end_ ? static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::minutes>(end_ - now).count()) : 0;
}

std::string LoginPause::explanation() const {
  return fmt::format("{}. The next login is after {} minutes, or when the role or secret ID file changes", reason_,
                     minutes_left());
}

std::optional<std::string> LoginPause::check(const std::string& login) {
  if (login != login_) {
    login_ = login;
    length_ = Duration::zero();
    end_ = TimePoint::min();
    load();
  }
  if (minutes_left() == 0) return std::nullopt;
  save();
  return explanation();
}

std::string LoginPause::note_refusal(const std::string& login, const std::string& reason, bool locked) {
  login_ = login;
  length_ = locked ? kLockedPause : std::clamp(2 * length_, kFirstLoginPause, kLongestLoginPause);
  end_ = clock_.now() + length_;
  reason_ = fmt::format("{}; {}", reason.substr(0, kRefusalReasonMax),
                        locked ? "the role may be locked after failed logins: see vault read sys/locked-users"
                               : "more failed logins would make Vault lock the role for all nodes");
  std::ranges::replace(reason_, '\n', ' ');
  save();
  return explanation();
}

void LoginPause::note_success() {
  length_ = Duration::zero();
  saved_.clear();
  for (const auto& drive : open_drives()) {
    const auto gone = forget_text({drive.get()}, kLoginPauseFile);
    if (!gone) LOG(warn, "serve", "a drive still records a refused Vault login", field("error", gone.error().message));
  }
}

}  // namespace gabion::serve
