// PlaceholderJobs finishes downloads at once with placeholders, and answers hashes from their sources. The other jobs go to the
// real Jobs, whose reads of a placeholder fetch it. For the engine's thread. What it refers to must outlive it.
#pragma once

#include "client/sync/mount/virtual_files.h"

namespace gabion::sync::mount {

class PlaceholderJobs final : public Jobs {
 public:
  PlaceholderJobs(Jobs& real, VirtualFiles& files, std::function<void()> wake)
      : real_(real), files_(files), volume_(files.volume()), wake_(std::move(wake)) {}

  void start(std::vector<Job> jobs) override;
  void cancel(Key key) override { real_.cancel(key); }
  std::vector<FinishedJob> take_finished() override;

 private:
  // Of a file that has a source.
  struct Upload {
    Seen file;
    bool creates = false;
    bool only_hashes = false;
  };

  // Absent if the job, which it may change, must really run.
  std::optional<Result<JobOutput>> answer(Job& job);
  bool needs_bytes(const Job& download);
  void conclude(const Upload& upload, FinishedJob& done);

  Jobs& real_;
  VirtualFiles& files_;
  Volume& volume_;
  const std::function<void()> wake_;
  std::vector<FinishedJob> answered_;
  std::unordered_map<Key, Upload> uploads_;
  std::set<Key> uncopyable_;  // the server would not change their attributes by a copy
};

}  // namespace gabion::sync::mount
