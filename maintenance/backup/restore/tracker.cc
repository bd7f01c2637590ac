#include "maintenance/backup/restore/tracker.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "gateway/upkeep/claims.h"

namespace gabion::backup::restore {
namespace {

constexpr std::size_t kFindingsInPage = 500;
constexpr std::size_t kUnsavedFindingsMax = 5000;
constexpr int kNotesMax = 50;

void add_tally(Tally& sum, const Tally& more) {
  sum.set_versions(sum.versions() + more.versions());
  sum.set_bytes(sum.bytes() + more.bytes());
  sum.set_unchanged(sum.unchanged() + more.unchanged());
  sum.set_deleted(sum.deleted() + more.deleted());
  sum.set_destroyed(sum.destroyed() + more.destroyed());
  sum.set_failed(sum.failed() + more.failed());
  sum.set_passed_versions(sum.passed_versions() + more.passed_versions());
  sum.set_passed_bytes(sum.passed_bytes() + more.passed_bytes());
}

}  // namespace

void Yield::add(Yield other) {
  add_tally(tally, other.tally);
  std::ranges::move(other.findings, std::back_inserter(findings));
}

Finding& Yield::report(Finding::Kind kind, std::string bucket, std::string key) {
  Finding& finding = findings.emplace_back();
  finding.set_kind(kind);
  finding.set_bucket(std::move(bucket));
  finding.set_key(std::move(key));
  return finding;
}

Finding& Yield::fail(std::string bucket, std::string key, std::string reason) {
  tally.set_failed(tally.failed() + 1);
  Finding& finding = report(Finding::FAILED, std::move(bucket), std::move(key));
  finding.set_reason(std::move(reason));
  return finding;
}

void Yield::count_passed(const metadata::Version& version) {
  tally.set_passed_versions(tally.passed_versions() + 1);
  tally.set_passed_bytes(tally.passed_bytes() + version.size());
}

void Yield::count_restored(const metadata::Version& version) {
  tally.set_versions(tally.versions() + 1);
  tally.set_bytes(tally.bytes() + version.size());
}

Tracker::Tracker(const Services& services, Jobs& jobs, Job job, SharedStopFlag stopping)
    : services_(services),
      jobs_(jobs),
      job_(std::move(job)),
      saved_at_(services.clock.now()),
      stopping_(std::move(stopping)),
      read_(job_.progress().tally().bytes()) {}

void Tracker::count(Yield yield) {
  add_tally(*progress().mutable_tally(), yield.tally);
  std::ranges::move(yield.findings, std::back_inserter(unsaved_));
  job_.clear_problem();
}

void Tracker::note(const std::string& text) {
  const auto& notes = progress().notes();
  if (notes.size() < kNotesMax && std::ranges::find(notes, text) == notes.end()) progress().add_notes(text);
}

void Tracker::enter(Phase phase) {
  progress().set_phase(phase);
  progress().clear_bucket_done();
  progress().clear_after();
  job_.clear_current();
  job_.clear_problem();
}

void Tracker::finish(State state) {
  job_.set_state(state);
  job_.set_finished_us(services_.clock.wall());
}

Result<void> Tracker::check() const {
  return stopping_->is_set() ? Error(Errc::cancelled, "the restore was stopped") : Result<void>();
}

task<Result<void>> Tracker::pace() {
  while (unsaved_.size() > kUnsavedFindingsMax && !stopping_->is_set())
    co_await services_.clock.sleep(std::chrono::milliseconds(50));
  co_return check();
}

task<Result<void>> Tracker::save_findings(std::size_t count) {
  while (count != 0) {
    const auto in_page = static_cast<std::ptrdiff_t>(std::min(count, kFindingsInPage));
    Findings page;
    page.mutable_findings()->Add(unsaved_.begin(), unsaved_.begin() + in_page);
    CO_CHECK(co_await jobs_.write_findings(services_.soon(), job_.id(), progress().pages(), std::move(page)));
    unsaved_.erase(unsaved_.begin(), unsaved_.begin() + in_page);
    progress().set_pages(progress().pages() + 1);
    count -= static_cast<std::size_t>(in_page);
  }
  co_return Result<void>();
}

// The record names only findings that belong to its progress, so a job that continues from it reports nothing twice.
task<Result<void>> Tracker::save() {
  Job next = job_;
  const std::uint64_t read = read_, counted = next.progress().tally().bytes();
  next.set_bytes_ahead(read - std::min(read, counted));
  if (next.SerializeAsString() == saved_ && services_.clock.now() - saved_at_ < gateway::upkeep::Claims::kRenewal) {
    co_return Result<void>();
  }
  CO_CHECK(co_await save_findings(unsaved_.size()));
  next.mutable_progress()->set_pages(progress().pages());
  const Jobs::Edit write = [&](Job& stored) -> Result<void> {
    if (stored.state() != STATE_RUNNING || stored.attempt() != next.attempt() || stored.worker() != next.worker()) {
      stop();
      return check();
    }
    stored.set_state(next.state());
    stored.set_finished_us(next.finished_us());
    stored.set_problem(next.problem());
    stored.set_current(next.current());
    stored.set_bytes_ahead(next.bytes_ahead());
    stored.set_beats(stored.beats() + 1);
    *stored.mutable_progress() = next.progress();
    if (next.state() != STATE_RUNNING && stored.has_location()) stored.mutable_location()->clear_sealed();
    return {};
  };
  CO_CHECK(co_await jobs_.change(services_.soon(), next.id(), write));
  saved_ = next.SerializeAsString();
  saved_at_ = services_.clock.now();
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
