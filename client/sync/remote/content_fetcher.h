// ContentFetcher reads ranges of a disk's files by content id. A program waits for each, so it gives up after ten seconds without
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
  void set_server(const Result<Server>& server);
  // Makes the running and all later fetches fail.
  void stop();

  Result<> fetch(const Source& source, Range range, const Receiver& receive) override;

 private:
  struct Line;
  Result<Line*> take_line();

  const std::string disk_;
  Traffic& traffic_;
  const Clock& clock_;
  std::mutex mutex_;
  Result<std::shared_ptr<Upstream>> upstream_;
  std::list<Line> lines_;
};

}  // namespace gabion::sync::remote
