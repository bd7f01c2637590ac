#include "maintenance/import/job.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/log.h"
#include "maintenance/remotes/import_origin.h"

namespace gabion::importer {
namespace {

constexpr std::size_t kNamedBytesMax = 48 * KiB;  // of one list in the progress record
constexpr std::size_t kFindingTextMax = 1100;     // the longest key fits

void name_finding(Findings& findings, const Finding& finding) {
  if (findings.ByteSizeLong() < kNamedBytesMax) *findings.add_named() = finding;
}

void log_finding(const Order& order, const Finding& finding) {
  LOG(warn, "import", "not carried over", field("remote", order.remote()), field("bucket", finding.bucket()),
      field("key", finding.key()), field("version", finding.version()), field("reason", finding.reason()));
}

}  // namespace

Context Job::soon() const {
  Context ctx;
  ctx.deadline = services.clock.now() + std::chrono::seconds(30);
  ctx.priority = Priority::background;
  return ctx;
}

Result<void> Job::check_running() const {
  if (stopping->is_set()) return Error(Errc::cancelled, "the import is stopping");
  return {};
}

task<Result<void>> Job::pause(Duration duration) const {
  co_await stopping->sleep(services.clock, duration);
  co_return check_running();
}

void Job::note(std::string_view bucket, std::string_view key, std::string_view reason, bool is_rechecked) {
  Finding finding = finding_of(bucket, key, {}, reason);
  finding.set_is_rechecked(is_rechecked);
  Findings& notes = *progress.mutable_notes();
  const auto is_same = [&](const Finding& other) {
    return other.bucket() == finding.bucket() && other.key() == finding.key() && other.reason() == finding.reason();
  };
  if (std::ranges::any_of(notes.named(), is_same)) return;
  log_finding(order, finding);
  name_finding(notes, finding);
  notes.set_count(notes.count() + 1);
}

void Job::report(Tally& tally, const Finding& finding) const {
  if (!progress.done()) log_finding(order, finding);
  name_finding(*tally.mutable_findings(), finding);
  tally.mutable_findings()->set_count(tally.findings().count() + 1);
}

std::string origin_of(const Job& job, const std::string& bucket) {
  const auto listed = job.source_buckets.find(bucket);
  return remotes::import_origin(job.order.remote(), bucket, job.source_url,
                                listed == job.source_buckets.end() ? 0 : listed->second);
}

Finding finding_of(std::string_view bucket, std::string_view key, std::string_view version, std::string_view reason) {
  Finding finding;
  finding.set_bucket(std::string(bucket.substr(0, kFindingTextMax)));
  finding.set_key(std::string(key.substr(0, kFindingTextMax)));
  finding.set_version(std::string(version.substr(0, kFindingTextMax)));
  finding.set_reason(std::string(reason.substr(0, kFindingTextMax)));
  return finding;
}

void add_to(Tally& sum, const Tally& more) {
  sum.set_versions(sum.versions() + more.versions());
  sum.set_bytes(sum.bytes() + more.bytes());
  sum.set_changing(sum.changing() + more.changing());
  if (more.findings().count() == 0) return;
  for (const Finding& finding : more.findings().named()) name_finding(*sum.mutable_findings(), finding);
  sum.mutable_findings()->set_count(sum.findings().count() + more.findings().count());
}

}  // namespace gabion::importer
