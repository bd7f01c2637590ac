// ContentFetcher reads ranges of a disk's files by content id. A program waits for each, so it gives up after 13 seconds without
// a byte, and at once while the server is known to be away. Thread-safe. `traffic` and `clock` must outlive it.
#pragma once

#include <list>
#include <memory>
#include <mutex>

#include "client/sync/remote/server.h"
#include "client/sync/remote/traffic.h"
#include "client/sync/source.h"

namespace gabion::sync::remote {

struct Upstream;

class ContentFetcher final : public Fetcher {
 public:
  ContentFetcher(std::string disk, Traffic& traffic, const Clock& clock);
  ~ContentFetcher() override;

  // For the fetches that begin afterwards. They fail with its error, if it is one.
  void set_server(const Result<Server>& server, std::string subfolder = {});
  // Call it every second. After a gap, fetches wait longer for the network to come back.
  void watch_for_suspend();
  // Makes the running and all later fetches fail.
  void stop();

  Result<> fetch(const Source& source, Range range, const Receiver& receive) override;
  std::vector<std::optional<std::string>> fetch_together(const std::vector<SmallFile>& files) override;

 private:
  struct Line;
  Result<Line*> take_line();
  bool has_just_resumed();

  const std::string disk_;
  Traffic& traffic_;
  const Clock& clock_;
  std::mutex mutex_;
  Result<std::shared_ptr<Upstream>> upstream_;
  std::list<Line> lines_;
  std::string subfolder_;
  WallMicros watched_at_ = clock_.wall();
  TimePoint patient_until_ = TimePoint::min();
};

}  // namespace gabion::sync::remote
