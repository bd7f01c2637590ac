// Session is the server's side of one synced folder: the engine's Feed and Jobs, and the threads behind them. Constructing it
// makes no request. Its own methods are thread-safe. What it is constructed with must outlive it.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/sync/feed.h"
#include "client/sync/jobs.h"
#include "client/sync/remote/server.h"
#include "client/sync/remote/server_facts.h"
#include "client/sync/remote/traffic.h"
#include "common/rng.h"

namespace gabion::sync::remote {

struct SessionOptions {
  Server server;
  std::string disk;
  // For this folder alone; created when needed. It holds at most 256 MiB, and losing it only costs bandwidth.
  std::filesystem::path state_folder;
  // Called from any thread when the feed has news or a job has finished.
  std::function<void()> wake;
  // An unfinished multipart upload is aborted when no large upload has been asked for in this time.
  Duration abandon_after = std::chrono::minutes(10);
  bool is_on_demand = false;
};

// A large file on its way.
struct Transfer {
  Direction direction = Direction::up;
  std::string path;
  std::uint64_t size = 0;
  std::uint64_t done = 0;  // includes what did not have to be transferred
};

class Session {
 public:
  Session(SessionOptions options, Files& files, Traffic& traffic, const Clock& clock, Rng& rng);
  // Stops, and waits for the threads. Interrupted transfers continue in the next session.
  ~Session();

  Feed& feed();
  Jobs& jobs();

  std::vector<Transfer> transfers() const;
  ServerFacts::Known server_facts() const;
  // No job starts any more. Running jobs are interrupted and finish with Errc::conflict; their transfers can be resumed.
  // The current and all later calls of the feed fail at once.
  void stop();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::sync::remote
