// Job is one order being carried out on this node, with what all its steps share. All its tasks run on one executor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "client/s3/client.h"
#include "common/stop_flag.h"
#include "gateway/objects/disk_restore.pb.h"
#include "maintenance/import/import.pb.h"
#include "maintenance/loader/loader.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::importer {

class LocalS3;

// All of them outlive the jobs.
struct Services {
  metadata::Metadata& metadata;
  gateway::data::DataStore& data;
  gateway::iam::Directory& accounts;
  const LocalS3& local;
  const loader::Loader& loader;
  Clock& clock;
  std::function<task<void>(std::uint64_t bytes)> pace;  // waits until background work may move so many
};

struct Job {
  Job(const Services& of_node, Order given, Progress so_far)
      : services(of_node), order(std::move(given)), progress(std::move(so_far)) {}

  Step step() const { return progress.done() ? STEP_COPY : order.step(); }
  Context soon() const;
  Result<void> check_running() const;                 // cancelled once it is to stop
  task<Result<void>> pause(Duration duration) const;  // likewise
  void note(std::string_view bucket, std::string_view key, std::string_view reason, bool is_rechecked = false);
  // For a difference that the operator can remove. The next `start` or `finish` forgets the note.
  void note_difference(std::string_view bucket, std::string_view key, std::string_view reason) {
    note(bucket, key, reason, true);
  }
  // Also logs it, unless the pass only follows: the records name only the first findings.
  void report(Tally& tally, const Finding& finding) const;

  const Services& services;
  const Order order;
  Progress progress;
  std::shared_ptr<s3client::Client> source;
  std::string source_url;
  std::map<std::string, WallMicros> source_buckets;  // their creation times, if the source lets them be listed
  const SharedStopFlag stopping = std::make_shared<StopFlag>();
};

// A bucket of the source and its counterpart here, during one pass.
struct BucketPair {
  BucketPair() = default;
  std::string name;
  metadata::Bucket record;
  gateway::objects::DiskRestore restores;
  bool lists_versions = false;  // the source's bucket has or had versioning
  std::string origin;           // VersionSource.origin of what is imported from it
  std::string encryption;       // Version.encryption of that
  bool locks_are_readable = false;
  bool has_acls = false;    // the source's objects may have ACLs
  bool takes_acls = false;  // they count here
};

// See remotes/import_origin.h.
std::string origin_of(const Job& job, const std::string& bucket);

Finding finding_of(std::string_view bucket, std::string_view key, std::string_view version, std::string_view reason);
void add_to(Tally& sum, const Tally& more);

}  // namespace gabion::importer
