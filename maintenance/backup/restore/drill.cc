#include "maintenance/backup/restore/drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/buckets.h"
#include "maintenance/backup/restore/pass.h"

namespace gabion::backup::restore {
namespace {

constexpr std::size_t kDrilledBuckets = 16, kDrilledVersions = 256;
constexpr std::uint64_t kDrilledBytes = GiB;
// Its key is that of no tenant, so a drill works while a tenant's key is disabled.
constexpr std::string_view kDrillOwner = "$drill";

std::string drill_bucket(const Job& job) { return fmt::format("{}-{}", kDrillOwner, job.backup()); }

// Gives each of the items that are offered the same chance to be among `size`.
template <class T>
struct Reservoir {
  void offer(T item, std::size_t size, Rng& rng) {
    const std::uint64_t place = offered < size ? offered : rng.below(offered + 1);
    ++offered;
    if (place >= size) return;
    if (place == items.size())
      items.push_back(std::move(item));
    else
      items[place] = std::move(item);
  }
  std::vector<T> items;
  std::uint64_t offered = 0;
};

task<Result<std::string>> digest_stored(const Services& services, const metadata::Bucket& bucket, std::string key) {
  CO_TRY(metadata::Object object,
         co_await services.metadata.object(services.soon(), bucket.id(), std::move(key), metadata::Metadata::With::manifest));
  Digest digest(DigestKind::sha256);
  Context ctx;
  ctx.priority = Priority::background;
  const std::uint64_t size = object.version.size();
  if (size == 0) co_return digest.finish();
  CO_TRY(const auto reader, co_await services.data.read(ctx, object.group, object.version.manifest(), object.manifest, 0, size));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return digest.finish();
    digest.update(piece.view());
  }
}

// The loader checks the content against the ETag and the checksums that the client sent.
task<Result<void>> drill_version(const Services& services, const Pass& pass, const metadata::Bucket& hidden,
                                 repository::Entry entry, std::string key, Yield& yield) {
  loader::Item item = Pass::item_of(entry);
  item.key = key;
  item.identity = loader::Identity::fresh_null;
  metadata::Version& version = item.version;
  version.clear_version_id();
  version.clear_modified_us();
  version.clear_lock();
  version.clear_delete_at_us();
  version.clear_owner();
  version.clear_writer();
  if (!entry.row.client_encrypted()) version.clear_encryption();
  std::string read;
  CO_TRY(const bool loaded, co_await pass.load(hidden, entry, std::move(item), yield, &read));
  if (!loaded) co_return Result<void>();
  CO_TRY(const std::string stored, co_await digest_stored(services, hidden, std::move(key)));
  if (stored != read) pass.fail(entry, "the restored content differs from the repository's", yield);
  co_return Result<void>();
}

task<Result<void>> drill_one_bucket(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket,
                                    const metadata::Bucket& hidden, std::size_t share) {
  tracker.set_current(bucket.saved.name());
  Pass pass(services, tracker, source, bucket);
  CO_CHECK(co_await pass.open("", "", false));
  Reservoir<repository::Entry> sample;
  for (;;) {
    CO_TRY(auto entry, co_await pass.next());
    if (!entry) break;
    const metadata::Version& version = entry->row.version();
    if (version.delete_marker() || pass.is_destroyed(*entry)) continue;
    sample.offer(*std::move(entry), kDrilledVersions / share, services.rng);
  }
  tracker.count(pass.take_damage());
  std::ranges::sort(sample.items, {}, [](const repository::Entry& entry) { return entry.row.version().size(); });
  std::uint64_t bytes = 0;
  for (repository::Entry& entry : sample.items) {
    // A drill restores at least one version, however large.
    const std::uint64_t done = tracker.progress().tally().passed_versions();
    bytes += entry.row.version().size();
    if (bytes > kDrilledBytes / share && done != 0) break;
    Yield yield;
    yield.count_passed(entry.row.version());
    if (pass.admits(entry, yield)) {
      CO_CHECK(co_await drill_version(services, pass, hidden, std::move(entry), std::to_string(done), yield));
    }
    tracker.count(std::move(yield));
  }
  co_return Result<void>();
}

// The backup's worker knows which changes are still to be saved, so it compares the repository with the cluster.
task<Result<void>> have_verified(const Services& services, Tracker& tracker) {
  constexpr Duration kVerifyPoll = std::chrono::milliseconds(250);
  const std::string& name = tracker.job().backup();
  // Only a verification that reads the contents has damaged ones saved again, or finds them whole again.
  CO_TRY(const Backup before, co_await services.backups.find(services.soon(), name));
  const double share = tracker.progress().tally().failed() != 0 || before.status.verify().needs_full_read() ? 1 : 0;
  CO_TRY(const std::uint64_t number, co_await services.backups.ask_to_verify(services.soon(), name, share, false));
  for (;; co_await services.clock.sleep(kVerifyPoll)) {
    CO_CHECK(tracker.check());
    CO_TRY(const Backup backup, co_await services.backups.find(lagging(services.soon()), name));
    const Outcome& verified = backup.status.verify();
    if (verified.number() < number) continue;
    Yield failure;
    if (!verified.error().empty()) failure.fail("", "", "the verification failed: " + verified.error());
    tracker.count(std::move(failure));
    co_return Result<void>();
  }
}

}  // namespace

task<Result<void>> drill(const Services& services, Tracker& tracker, const Source& source) {
  CO_CHECK(co_await clean_up_drill(services, tracker.job()));
  metadata::Command command;
  command.mutable_create_bucket()->set_name(drill_bucket(tracker.job()));
  CO_TRY(const auto created, co_await services.metadata.commit(services.soon(), std::move(command)));
  // The record has no owner, so that usage and bills pass it by.
  metadata::Bucket hidden = created.bucket();
  hidden.set_owner(std::string(kDrillOwner));

  Reservoir<const SourceBucket*> chosen;
  Yield damage;
  for (const std::string& problem : source.damage) damage.fail("", "", problem);
  for (const SourceBucket& bucket : source.buckets) {
    if (!bucket.id.empty()) chosen.offer(&bucket, kDrilledBuckets, services.rng);
    if (bucket.id.empty() && bucket.is_damaged) damage.fail(bucket.saved.name(), "", bucket.problem);
  }
  tracker.count(std::move(damage));
  for (const SourceBucket* const bucket : chosen.items) {
    CO_CHECK(co_await drill_one_bucket(services, tracker, source, *bucket, hidden, chosen.items.size()));
  }
  co_return co_await have_verified(services, tracker);
}

task<Result<void>> clean_up_drill(const Services& services, const Job& job) {
  const auto hidden = co_await services.metadata.bucket(services.soon(), drill_bucket(job));
  if (!hidden) co_return hidden.error().code == Errc::not_found ? Result<void>() : hidden.error();
  co_return co_await remove_bucket(services, *hidden);
}

}  // namespace gabion::backup::restore
