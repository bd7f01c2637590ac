#include "maintenance/import/pass.h"

#include <algorithm>
#include <iterator>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/async.h"
#include "gateway/upkeep/restore_state.h"
#include "maintenance/import/bucket_setup.h"
#include "maintenance/import/key_import.h"

namespace gabion::importer {
namespace {

constexpr int kKeysAtOnce = 32;
constexpr int kWeightOfLargeKey = 4;  // its writer holds whole blocks

// Compares the two listings of a bucket.
class BucketPass {
 public:
  BucketPass(Job& job, BucketPair bucket) : job_(job), bucket_(std::move(bucket)) {}

  task<Result<void>> run() {
    const auto merged = co_await merge();
    co_await gate_.close();
    co_return failure_ ? *failure_ : merged;
  }

 private:
  // One key under way, or adjacent keys that are done. The progress advances over those at the front.
  struct Stretch {
    std::string last_key;  // of the source; empty if it has none of them
    Tally tally;
    bool done = false;
  };
  using Place = std::list<Stretch>::iterator;

  task<Result<void>> merge();
  task<Result<void>> begin(SourceVersions source, LocalVersions local);
  task<void> work(std::unique_ptr<KeyImport> key, Place place, int weight);
  void finish(Place place, const Tally& tally);

  Job& job_;
  BucketPair bucket_;
  bool source_has_keys_ = false;
  std::list<Stretch> stretches_;
  int weight_ = 0;
  Event room_;
  std::optional<Error> failure_;
  Gate gate_;
};

void BucketPass::finish(Place place, const Tally& tally) {
  const auto absorb_next = [this](Place first) {
    const auto next = std::next(first);
    if (next == stretches_.end() || !first->done || !next->done) return;
    if (!next->last_key.empty()) first->last_key = std::move(next->last_key);
    add_to(first->tally, next->tally);
    stretches_.erase(next);
  };
  place->tally = tally;
  place->done = true;
  absorb_next(place);
  if (place != stretches_.begin()) absorb_next(std::prev(place));
  const Stretch& first = stretches_.front();
  if (!first.done) return;
  add_to(*job_.progress.mutable_pass(), first.tally);
  if (!first.last_key.empty()) job_.progress.set_after(first.last_key);
  job_.progress.clear_error();
  stretches_.pop_front();
}

task<void> BucketPass::work(std::unique_ptr<KeyImport> key, Place place, int weight) {
  const auto done = co_await key->run();
  if (done) {
    finish(place, key->tally());
  } else if (!failure_) {
    failure_ = done.error();
  }
  weight_ -= weight;
  room_.set();
}

task<Result<void>> BucketPass::begin(SourceVersions source, LocalVersions local) {
  std::string last_key = source.empty() ? std::string() : source.front().key;
  auto key = std::make_unique<KeyImport>(job_, bucket_, std::move(source), std::move(local), source_has_keys_);
  const int weight = !key->has_work() ? 0 : key->has_large_version() ? kWeightOfLargeKey : 1;
  while (weight_ + weight > kKeysAtOnce) co_await room_.wait();
  if (failure_) co_return *failure_;
  const auto place = stretches_.emplace(stretches_.end());
  place->last_key = std::move(last_key);
  if (weight == 0) {
    finish(place, key->tally());
  } else {
    weight_ += weight;
    const Executor executor = co_await asio::this_coro::executor;
    spawn(executor, gate_, "import a key", work(std::move(key), place, weight));
  }
  co_return Result<void>();
}

task<Result<void>> BucketPass::merge() {
  std::string highest = job_.progress.after();
  auto theirs = list_source(job_, bucket_, highest);
  auto ours = list_local(job_, bucket_, highest);
  CO_TRY(SourceVersions source, co_await theirs.next());
  CO_TRY(LocalVersions local, co_await ours.next());
  source_has_keys_ = !highest.empty() || !source.empty();
  while (!source.empty() || (!local.empty() && job_.step() != STEP_COPY)) {
    SourceVersions of_source;
    LocalVersions of_local;
    const bool takes_local = !local.empty() && (source.empty() || local.front().key <= source.front().key);
    if (!source.empty() && (!takes_local || local.front().key == source.front().key)) {
      of_source = std::move(source);
      CO_TRY(source, co_await theirs.next());
    }
    if (takes_local) {
      of_local = std::move(local);
      CO_TRY(local, co_await ours.next());
    }
    const std::string key = takes_local ? of_local.front().key : of_source.front().key;
    // Not every server lists keys in the order of their bytes.
    if (!takes_local && key <= highest && !key.empty()) {
      CO_TRY(of_local, co_await local_versions(job_, bucket_, key));
    }
    highest = std::max(highest, key);
    CO_CHECK(co_await begin(std::move(of_source), std::move(of_local)));
  }
  co_return Result<void>();
}

bool concerns_only_the_bucket(const Error& error) { return error.code == Errc::invalid || error.code == Errc::not_found; }

task<Result<void>> walk_bucket(Job& job, std::string name) {
  CO_TRY(BucketPair bucket, co_await set_up_bucket(job, std::move(name)));
  if (job.step() != STEP_VERIFY) CO_CHECK(co_await job.services.loader.abort_leftovers(bucket.record.id()));
  CO_TRY(bucket.restores, co_await gateway::upkeep::read_restore_state(job.soon(), job.services.metadata, bucket.record));
  BucketPass pass(job, std::move(bucket));
  co_return co_await pass.run();
}

task<Result<void>> pass_bucket(Job& job, std::string name) {
  const auto walked = co_await walk_bucket(job, name);
  if (walked || !concerns_only_the_bucket(walked.error())) co_return walked;
  job.report(*job.progress.mutable_pass(), finding_of(name, {}, {}, walked.error().message));
  co_return Result<void>();
}

task<Result<std::vector<std::string>>> bucket_names(Job& job) {
  std::vector<std::string> names(job.order.buckets().begin(), job.order.buckets().end());
  const auto listed = co_await job.source->list_buckets();
  job.source_buckets.clear();
  // The credentials may be limited to the buckets that are named. A passing error must not hide a bucket that was made again.
  if (!listed && (names.empty() || s3client::retry_helps(listed.error()))) co_return listed.error();
  if (!listed) co_return names;
  for (const s3client::ListedBucket& bucket : *listed) job.source_buckets[bucket.name] = bucket.created;
  if (!names.empty()) co_return names;
  for (const auto& [name, created] : job.source_buckets) names.push_back(name);
  co_return names;
}

// Looks at the first keys of the bucket.
task<Result<bool>> was_imported(const Job& job, const BucketPair& bucket) {
  constexpr int kKeysSampled = 1000;
  auto listing = list_local(job, bucket, {});
  for (int sampled = 0; sampled < kKeysSampled; ++sampled) {
    CO_TRY(const LocalVersions versions, co_await listing.next());
    if (versions.empty()) break;
    const auto oldest = co_await job.services.metadata.version(job.soon(), bucket.record.id(), versions.front().key,
                                                               versions.front().version_id, metadata::Metadata::With::version);
    if (!oldest && oldest.error().code != Errc::not_found) co_return oldest.error();
    if (oldest && remotes::is_same_bucket(oldest->version.source().origin(), bucket.origin)) co_return true;
  }
  co_return false;
}

task<Result<void>> name_deleted_buckets(Job& job) {
  CO_TRY(const auto records, co_await job.services.metadata.buckets(job.soon()));
  for (const metadata::Bucket& record : records) {
    BucketPair bucket;
    bucket.name = record.name().substr(record.name().find(':') + 1);
    if (record.owner() != job.order.tenant() || metadata::is_disk(record.id()) || job.source_buckets.contains(bucket.name))
      continue;
    bucket.record = record;
    bucket.origin = origin_of(job, bucket.name);
    CO_TRY(const bool is_left, co_await was_imported(job, bucket));
    if (is_left) job.note_difference(bucket.name, {}, "the source no longer has this bucket; it stays here until you delete it");
  }
  co_return Result<void>();
}

}  // namespace

task<Result<void>> run_pass(Job& job) {
  Progress& progress = job.progress;
  CO_TRY(const std::vector<std::string> names, co_await bucket_names(job));
  for (const std::string& name : names) {
    if (name < progress.bucket()) continue;
    if (name != progress.bucket()) progress.clear_after();
    progress.set_bucket(name);
    auto passed = co_await pass_bucket(job, name);
    if (!passed) co_return passed.error().within("bucket " + name);
  }
  if (job.step() != STEP_COPY && job.order.buckets().empty()) CO_CHECK(co_await name_deleted_buckets(job));
  if (job.step() != STEP_FINISH || progress.pass().changing() != 0) co_return Result<void>();
  for (const std::string& name : names) {
    if (std::ranges::count(progress.pass().disputed(), name) != 0) {
      job.note_difference(name, {},
                          "its lifecycle rules are not copied while tags or locks differ; then run `start` and `finish` again");
      continue;
    }
    const auto enabled = co_await enable_lifecycle(job, name);
    if (!enabled && !concerns_only_the_bucket(enabled.error())) co_return enabled;
  }
  co_return Result<void>();
}

}  // namespace gabion::importer
