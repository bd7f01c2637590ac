// ChangeFeed is the implementation of Feed. A thread of its own keeps a long poll open. Only stop() is thread-safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "client/sync/feed.h"
#include "client/sync/remote/caller.h"
#include "client/sync/remote/ids.h"

namespace gabion::sync::remote {

// Absent if no restore concerns the cursor.
Outcome<std::optional<RestorePoint>> ask_restore_point(Caller& caller, std::string_view disk, const std::string& cursor);
// For a failed read of the feed: its refusal, with the restore point if there is one. Any other failure is returned as it is.
Outcome<FeedPage> explain_refused_cursor(Caller& caller, std::string_view disk, const std::string& cursor,
                                         const Failure& failure);

class ChangeFeed final : public Feed {
 public:
  // The upstream must outlive it.
  ChangeFeed(Upstream& upstream, std::string disk, Rng& rng, std::function<void()> wake, bool wants_locators = false);
  ~ChangeFeed() override;

  Result<ListingPage> list(const std::string& page) override;
  Result<FeedPage> changes(const std::string& cursor) override;
  Result<std::optional<RestorePoint>> restore_point(const std::string& cursor) override;
  Result<FeedPage> states_before(const std::string& cursor) override;
  Result<std::vector<RemoteNode>> history(const std::string& path) override;
  bool has_news(const std::string& cursor) override;
  Result<std::string> read_version(const std::string& path, const std::string& revision) override;
  Result<std::vector<std::string>> approvals() override;
  Result<> send_approval(const std::string& approval) override;
  Result<> keep_folder(const std::string& id) override;
  bool is_read_only() const override { return facts_.get().is_read_only.value_or(false); }
  bool is_account_read_only() const override { return facts_.get().is_account_read_only; }
  std::string new_id() override { return ids_.next(); }

  void stop();

 private:
  Result<FeedPage> read_refusal(const std::string& cursor, const Failure& failure);
  // The engine acts only on what it has read from the feed, so nothing is synced with a server that fails this.
  Result<> check_release();
  Request feed_request(std::string_view route) const;
  // Whether there are changes after the cursor.
  Outcome<bool> poll(const std::string& cursor, bool waits);
  void watch();

  const Clock& clock_;
  const ServerFacts& facts_;
  const std::string disk_;
  const std::function<void()> wake_;
  const bool wants_locators_;
  Ids ids_;
  Caller reader_;
  Caller poller_;
  std::mutex mutex_;
  std::condition_variable has_changed_;
  std::string watched_;  // the cursor of the last has_news()
  bool has_news_ = false;
  std::thread thread_;
};

}  // namespace gabion::sync::remote
