// Outbox stores the letters of this node's mailbox as records of group 0. The leader sends those of all nodes, and tries each for
// a day. For one task at a time, except for failures(); what it is given outlives it.
#pragma once

#include <map>
#include <mutex>
#include <set>

#include "gateway/iam_api/call.h"
#include "metadata/record_follower.h"
#include "server/notices/announcer.h"
#include "server/notices/letters.h"
#include "server/notices/mailbox.h"

namespace gabion::serve {

class Outbox {
 public:
  struct Needs {
    Mailbox& mailbox;
    Courier& courier;
    const gateway::iam::api::Backend& people;
    LetterSources sources;
    metadata::Metadata& metadata;
  };
  explicit Outbox(const Needs& needs) : needs_(needs) {}

  // With a delay of zero, it leaves nothing in the mailbox.
  task<void> store(Duration delay);
  // For the leader. Without a mail server, it drops the letters.
  task<Result<void>> deliver(AlarmSettings settings);
  // For the leader: writes to those whose quota has become nearly full.
  task<Result<void>> watch_quotas();
  // MAIL_FAILING.
  std::vector<Problem> failures() const;

 private:
  using Stored = metadata::Stored<Letter>;

  Context soon() const;
  task<Result<void>> add_reset_link(Letter& letter);
  task<Result<void>> store_letter(Letter& letter);
  bool is_due(const std::vector<Stored>& letters, Duration delay) const;
  task<Result<void>> send(const AlarmSettings& settings, const std::vector<Stored>& letters);
  task<Result<void>> warn_of_quota(const gateway::iam::TenantView& tenant, Letter::Kind kind, std::string name);

  const Needs needs_;
  metadata::RecordFollower& records_ = needs_.metadata.follower();
  std::set<std::string> done_;            // keys of letters that could not be erased yet
  std::map<std::string, Retry> retries_;  // by subject; an empty one stands for the mail server
  std::string tried_with_;                // the settings, encoded
  mutable std::mutex mutex_;
  std::vector<Problem> failures_;  // guarded by mutex_
};

}  // namespace gabion::serve
