// Mailbox takes this node's notices and keeps them in memory until the outbox stores them. Thread-safe; what it is given outlives
// it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "gateway/iam/directory.h"
#include "gateway/iam/notices.h"
#include "gateway/iam/throttle.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

// A node's mailbox, and the cluster's outbox, take a letter while they hold fewer. Invitations leave room for the others.
std::size_t letters_max(Letter::Kind kind);

// What letters have in common that become one message.
std::string subject_of(const Letter& letter);
// Adds a later letter of the same subject.
void merge_letter(Letter& into, Letter later);

class Mailbox final : public gateway::iam::Notices {
 public:
  // `web_url` may be empty.
  Mailbox(const gateway::iam::Directory& directory, Clock& clock, const std::string& web_url);

  void set_has_mail(bool has_mail) { has_mail_ = has_mail; }
  bool are_sent() const override { return has_mail_ && !console_.empty(); }
  void post(const gateway::iam::Notice& notice) override;
  bool is_within_rate(std::string_view asker) override;
  Result<void> admit_invitation(const std::string& tenant) override;
  void note_change(const gateway::iam::TenantData& before, const gateway::iam::TenantData& after) override;

  // A letter to the user's present address.
  Letter address(Letter::Kind kind, const std::string& tenant, const gateway::iam::User& user) const;
  void add(Letter letter);
  // Removes those that have been here for as long as `gathering` says.
  std::vector<Letter> take(const std::function<Duration(Letter::Kind)>& gathering);

 private:
  struct Waiting {
    Letter letter;
    TimePoint since;
  };

  const gateway::iam::Directory& directory_;
  Clock& clock_;
  const std::string console_;
  std::atomic<bool> has_mail_{false};
  gateway::iam::SignInThrottle throttle_{clock_};
  std::atomic<std::uint64_t> requests_{0};
  std::mutex mutex_;                                // guards the rest
  std::map<std::string, Waiting> waiting_;          // by subject
  std::map<std::string, TimePoint> invited_until_;  // by tenant: each invitation adds an interval
};

}  // namespace gabion::serve
