// Jobs stores restore jobs. Each is a record "restore/job/ID" of group 0. What has no bound is in pages of a hidden bucket:
//
//   ID/findings/PAGE   Findings
//   ID/held/BUCKET     a metadata Bucket with the documents that wait for `restore enable-rules`
//
// Thread-safe. The services outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/usage/books.h"
#include "maintenance/backup/restore/job.pb.h"
#include "maintenance/backup/restore/services.h"
#include "metadata/record_follower.h"

namespace gabion::backup::restore {

inline constexpr std::string_view kJobRecords = "restore/job/";
inline constexpr std::string_view kRestoresBucket = "$restores";

std::string held_pages(std::uint64_t id);  // their prefix

std::string job_name(std::uint64_t id);                       // "R-12"
Result<std::uint64_t> parse_job_name(std::string_view name);  // also "r-12" and "12"

// Whether it has turned off rules of buckets that clients use under their old names.
bool leaves_rules_off(const Job& job);
// Whether it has left a cluster, tenant or bucket without some of its data, and no operator has acknowledged that.
bool leaves_data_missing(const Job& job);

class Jobs {
 public:
  explicit Jobs(const Services& services);

  task<Result<std::vector<Job>>> list(Context ctx);  // by id
  task<Result<Job>> find(Context ctx, std::uint64_t id);
  // Gives it the id after those of `known`, which list() returned. Nothing: another job was added since.
  task<Result<std::optional<Job>>> add(Context ctx, Job job, const std::vector<Job>& known);
  // `edit` may be called several times. Its error changes nothing.
  using Edit = std::function<Result<void>(Job&)>;
  task<Result<Job>> change(Context ctx, std::uint64_t id, Edit edit);
  // Erases the oldest jobs that have ended and raise no alarm, beyond a fixed number.
  task<Result<void>> forget_old(Context ctx);

  task<Result<void>> write_findings(Context ctx, std::uint64_t id, std::uint32_t page, Findings findings);
  task<Result<Findings>> read_findings(Context ctx, std::uint64_t id, std::uint32_t page);

  task<Result<void>> hold(Context ctx, std::uint64_t id, metadata::Bucket rules);
  task<Result<std::vector<metadata::Bucket>>> some_held(Context ctx, std::uint64_t id);  // empty: there are none
  task<Result<void>> release(Context ctx, std::uint64_t id, metadata::BucketId bucket);

 private:
  task<Result<void>> write_page(Context ctx, std::string name, std::string content);
  task<Result<std::vector<std::string>>> some_pages(Context ctx, std::string prefix);

  const Services& services_;
  metadata::RecordFollower& records_;
  gateway::usage::Books pages_;
};

}  // namespace gabion::backup::restore
