// Outbox stores the letters of this node's mailbox as records of group 0. The leader hands those of all nodes to its queue. For
// one task at a time; what it is given outlives it.
#pragma once

#include <map>
#include <string>

#include "gateway/iam_api/call.h"
#include "metadata/record_follower.h"
#include "server/notices/courier.h"
#include "server/notices/letters.h"
#include "server/notices/mailbox.h"
#include "server/notices/send_queue.h"

namespace gabion::serve {

class Outbox {
 public:
  struct Needs {
    Mailbox& mailbox;
    Courier& courier;
    SendQueue& queue;
    const gateway::iam::api::Backend& people;
    LetterSources sources;
    metadata::Metadata& metadata;
  };
  explicit Outbox(const Needs& needs) : needs_(needs) {}

  // With a delay of zero, it leaves nothing in the mailbox.
  task<void> store(Duration delay);
  // For the leader. It erases the letters that the queue is done with, and all if there is no mail server.
  task<Result<void>> submit(AlarmSettings settings);
  // For the leader: writes to those whose quota has become nearly full.
  task<Result<void>> watch_quotas();
  // For every node: writes to those whose quota has refused a write here, at most once a day.
  task<Result<void>> report_refusals();

 private:
  Context soon() const;
  task<Result<void>> add_reset_link(Letter& letter);
  task<Result<void>> store_letter(Letter& letter);
  task<Result<void>> send(Letter letter, AlarmSettings settings) const;
  task<Result<void>> warn_of_quota(const gateway::iam::TenantView& tenant, Letter::Kind kind, std::string name, bool refused);

  const Needs needs_;
  metadata::RecordFollower& records_ = needs_.metadata.follower();
  std::map<std::string, TimePoint> refusals_reported_;  // by quota
};

}  // namespace gabion::serve
