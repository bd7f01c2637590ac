#include "maintenance/backup/restore/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"

namespace gabion::backup::restore {
namespace {

constexpr int kChangeAttempts = 50;
constexpr std::size_t kEndedJobsKept = 50;
constexpr std::size_t kPagesAtOnce = 100;

std::string job_record(std::uint64_t id) { return fmt::format("{}{:010}", kJobRecords, id); }
std::string findings_page(std::uint64_t id, std::uint32_t page) { return fmt::format("{}/findings/{}", id, page); }

Error no_such_job(std::uint64_t id) {
  return {Errc::not_found, fmt::format("there is no restore {}; see: gabion admin backup restore status", job_name(id))};
}

}  // namespace

std::string held_pages(std::uint64_t id) { return fmt::format("{}/held/", id); }

std::string job_name(std::uint64_t id) { return fmt::format("R-{}", id); }

Result<std::uint64_t> parse_job_name(std::string_view name) {
  const auto id = parse_u64(name.starts_with("R-") || name.starts_with("r-") ? name.substr(2) : name);
  if (!id) return Error(Errc::invalid, fmt::format("'{}' is not the name of a restore, such as R-1", name));
  return *id;
}

bool leaves_rules_off(const Job& job) { return job.progress().held() != 0 && job.target() == job.bucket(); }

bool leaves_data_missing(const Job& job) {
  const bool is_partial = job.state() == STATE_INCOMPLETE || job.state() == STATE_FAILED;
  const bool is_partial_bucket = job.state() == STATE_INCOMPLETE && job.kind() == KIND_COPY && job.target() == job.bucket();
  return (is_partial_bucket || (is_partial && job.kind() == KIND_CLUSTER)) && !job.dry_run() && !job.acknowledged();
}

Jobs::Jobs(const Services& services)
    : services_(services),
      records_(services.metadata.follower()),
      pages_(services.metadata, services.data, std::string(kRestoresBucket)) {}

task<Result<std::vector<Job>>> Jobs::list(Context ctx) {
  CO_TRY(auto stored, co_await records_.read<Job>(ctx, std::string(kJobRecords)));
  std::vector<Job> out;
  out.reserve(stored.size());
  for (auto& each : stored) out.push_back(std::move(each.value));
  co_return out;
}

task<Result<Job>> Jobs::find(Context ctx, std::uint64_t id) {
  CO_TRY(auto stored, co_await records_.read<Job>(ctx, job_record(id)));
  if (stored.empty()) co_return no_such_job(id);
  co_return std::move(stored.front().value);
}

task<Result<std::optional<Job>>> Jobs::add(Context ctx, Job job, const std::vector<Job>& known) {
  job.set_id(known.empty() ? 1 : known.back().id() + 1);
  job.set_started_us(services_.clock.wall());
  const auto written = co_await records_.replace(ctx, job_record(job.id()), 0, job.SerializeAsString());
  if (written) co_return std::optional(std::move(job));
  if (written.error().code != Errc::conflict) co_return written.error();
  co_return std::optional<Job>();
}

task<Result<Job>> Jobs::change(Context ctx, std::uint64_t id, Edit edit) {
  for (int attempt = 0; attempt < kChangeAttempts; ++attempt) {
    CO_TRY(auto stored, co_await records_.read<Job>(ctx, job_record(id)));
    if (stored.empty()) co_return no_such_job(id);
    Job& job = stored.front().value;
    CO_CHECK(edit(job));
    const auto written = co_await records_.replace(ctx, job_record(id), stored.front().revision, job.SerializeAsString());
    if (written) co_return std::move(job);
    if (written.error().code != Errc::conflict) co_return written.error();
  }
  co_return Error(Errc::unavailable, fmt::format("{} keeps changing; try again", job_name(id)));
}

task<Result<void>> Jobs::forget_old(Context ctx) {
  CO_TRY(auto stored, co_await records_.read<Job>(ctx, std::string(kJobRecords)));
  std::erase_if(stored, [](const auto& each) {
    return each.value.state() == STATE_RUNNING || leaves_rules_off(each.value) || leaves_data_missing(each.value);
  });
  for (std::size_t i = 0; i + kEndedJobsKept < stored.size(); ++i) {
    for (;;) {
      CO_TRY(auto names, co_await some_pages(ctx, fmt::format("{}/", stored[i].value.id())));
      if (names.empty()) break;
      CO_CHECK(co_await pages_.erase(ctx, std::move(names)));
    }
    CO_CHECK(co_await records_.erase(ctx, stored[i].key, stored[i].revision));
  }
  co_return Result<void>();
}

task<Result<void>> Jobs::write_page(Context ctx, std::string name, std::string content) {
  CO_TRY(const std::uint64_t sequence, co_await pages_.sequence_of(ctx, name));
  const auto written = co_await pages_.write(ctx, std::move(name), std::move(content), sequence);
  if (written) co_return Result<void>();
  co_return written.error().code == Errc::conflict ? Error(Errc::unavailable, "another node works on the job") : written.error();
}

task<Result<std::vector<std::string>>> Jobs::some_pages(Context ctx, std::string prefix) {
  std::string end = prefix + '~';
  co_return co_await pages_.list(ctx, std::move(prefix), std::move(end), kPagesAtOnce);
}

task<Result<void>> Jobs::write_findings(Context ctx, std::uint64_t id, std::uint32_t page, Findings findings) {
  return write_page(ctx, findings_page(id, page), findings.SerializeAsString());
}

task<Result<Findings>> Jobs::read_findings(Context ctx, std::uint64_t id, std::uint32_t page) {
  CO_TRY(const std::string content, co_await pages_.read(ctx, findings_page(id, page)));
  Findings findings;
  if (!findings.ParseFromString(content)) co_return Error(Errc::corrupt, "cannot decode the findings of " + job_name(id));
  co_return findings;
}

task<Result<void>> Jobs::hold(Context ctx, std::uint64_t id, metadata::Bucket rules) {
  return write_page(ctx, held_pages(id) + std::to_string(rules.id()), rules.SerializeAsString());
}

task<Result<std::vector<metadata::Bucket>>> Jobs::some_held(Context ctx, std::uint64_t id) {
  CO_TRY(const auto names, co_await some_pages(ctx, held_pages(id)));
  std::vector<metadata::Bucket> out;
  for (const std::string& name : names) {
    CO_TRY(const std::string content, co_await pages_.read(ctx, name));
    if (!out.emplace_back().ParseFromString(content)) co_return Error(Errc::corrupt, "cannot decode the held rules " + name);
  }
  co_return out;
}

task<Result<void>> Jobs::release(Context ctx, std::uint64_t id, metadata::BucketId bucket) {
  return pages_.erase(ctx, std::vector<std::string>(1, held_pages(id) + std::to_string(bucket)));
}

}  // namespace gabion::backup::restore
