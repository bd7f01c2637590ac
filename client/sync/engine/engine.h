// Engine keeps one folder and one disk the same. It observes both sides, plans each changed item and carries out the plan, a
// bounded amount in each step(). It has no threads and no I/O of its own, so that the simulation runs it unchanged.
//
// Not thread-safe. What it is constructed with must outlive it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "client/sync/engine/ports.h"
#include "client/sync/engine/status.h"

namespace gabion::sync {

class Engine {
 public:
  Engine(Ports ports, const EngineOptions& options);
  ~Engine();

  // Returns how long the caller may wait before the next step, unless a port has something new. An error is final: destroy the
  // engine and its ports, and open them again.
  Result<Duration> step();
  // In place of step() while the folder is not synced, so that the other folders do not wait for it.
  void stand_by();

  // Reads the whole folder and the feed again, and retries what has failed. Call it after the filter has changed, and after a
  // pause.
  void refresh();

  // Decide on the deletions that are held now: carry them out, or copy the files back from the side that still has them.
  Result<> approve_deletes();
  Result<> reject_deletes();

  // Syncs the withheld entries at or below the path. Returns whether there are any.
  Result<bool> release(const std::string& path);
  // What is withheld, for the caller to keep outside the Store, and to give back before the first step.
  const std::string& withheld() const;
  void withhold(const std::string& text);

  // The new paths of exclusions that were renamed on the server. The engine waits until the filter has them, and
  // accept_renames() says so.
  const std::map<std::string, std::string>& renamed_exclusions() const;
  Result<> accept_renames();
  // The path in the disk of the folder that is synced; empty while it is unknown.
  const std::string& subfolder() const;

  Phase phase() const;
  // Differs whenever status() may.
  std::uint64_t generation() const;
  // Takes time in proportion to the items that are not in sync.
  Status status();
  Explanation explain(const std::string& path);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::sync
