#include "maintenance/backup/restore/pass.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "common/backoff.h"
#include "gateway/iam/directory.h"
#include "maintenance/backup/repository/hindsight.h"
#include "maintenance/backup/restore/rights.h"

namespace gabion::backup::restore {
namespace {

constexpr int kLoadAttempts = 4;
constexpr Duration kFirstLoadPause = std::chrono::milliseconds(500), kLongestLoadPause = std::chrono::seconds(10);
// A larger version takes long, and must not keep its batch's contents in memory meanwhile.
constexpr std::uint64_t kPrefetchedMax = 4 * MiB;

// Only damage is final. A target that refuses the credentials or has lost its mount may work again.
Error of_target(const Error& error) {
  return error.code == Errc::corrupt || error.code == Errc::invalid ? error : error.as(Errc::unavailable);
}

}  // namespace

bool is_hidden_folder(const repository::Entry& entry) {
  const metadata::Version& version = entry.row.version();
  return version.has_entry() && version.delete_marker() && version.version_id().empty();
}

bool is_current_object(const repository::Entry& entry) { return entry.latest && !entry.row.version().delete_marker(); }

bool is_live_entry(const repository::Entry& entry) {
  return is_current_object(entry) || (entry.latest && entry.row.version().entry().implied());
}

// The repository's stream from an offset.
class Pass::Stream final : public gateway::data::Reader {
 public:
  struct Witness {
    bool failed = false;
    std::optional<Digest> digest;
  };

  Stream(std::function<task<Result<Bytes>>()> content, std::uint64_t offset, Tracker& tracker, Witness& witness)
      : content_(std::move(content)), to_skip_(offset), tracker_(tracker), witness_(witness) {}

  task<Result<Bytes>> next() override {
    for (;;) {
      CO_CHECK(tracker_.check());
      auto piece = co_await content_();
      witness_.failed = !piece;
      if (!piece) co_return of_target(piece.error());
      const std::size_t skipped = std::min<std::uint64_t>(to_skip_, piece->size());
      to_skip_ -= skipped;
      if (skipped != 0 && skipped == piece->size()) continue;
      Bytes rest = piece->slice(skipped, piece->size() - skipped);
      tracker_.count_read(rest.size());
      if (witness_.digest) witness_.digest->update(rest.view());
      co_return rest;
    }
  }

 private:
  const std::function<task<Result<Bytes>>()> content_;
  std::uint64_t to_skip_;
  Tracker& tracker_;
  Witness& witness_;
};

task<Result<void>> Pass::open(std::string prefix, std::string after, bool with_contents) {
  repository::Query query;
  if (bucket_.id != repository::kUsageShelf) query.at = tracker_.job().at_us();
  is_exact_ = tracker_.job().exact() && prefix == tracker_.job().prefix();
  query.checks_packs = tracker_.job().dry_run() && prefix == tracker_.job().prefix();
  saved_prefix_ = prefix == tracker_.job().prefix() ? tracker_.job().progress().saved_prefix() : std::string();
  prefix_ = prefix;
  query.prefix = saved_key(std::move(prefix));
  query.after = saved_key(std::move(after));
  query.contents = with_contents;
  auto opened = co_await repository::Reader::open(source_.repository, bucket_.id, std::move(query));
  if (!opened) co_return of_target(opened.error());
  reader_ = *std::move(opened);
  batch_ = {};
  place_ = 0;
  co_return Result<void>();
}

std::string Pass::saved_key(std::string key) const {
  return saved_prefix_.empty() || !key.starts_with(prefix_) ? std::move(key) : saved_prefix_ + key.substr(prefix_.size());
}

task<Result<void>> Pass::read_revoked_grants() {
  const bool has_acls =
      std::ranges::count(bucket_.saved.documents(), metadata::DOCUMENT_OWNERSHIP, &metadata::Document::kind) != 0;
  if (!has_acls || metadata::is_disk(bucket_.saved.id())) co_return Result<void>();
  std::pair<std::string, std::uint64_t> identity;
  std::string acl;
  const repository::VisitRow visit = [&](const repository::Row& row, bool is_later) {
    const metadata::Version& version = row.version();
    if (!is_later) {
      identity = {row.stored_key(), version.sequence()};
      acl = version.acl();
    } else if (!acl.empty() && acl != version.acl() && identity == std::pair(row.stored_key(), version.sequence())) {
      acl = reduced_acls_[identity] =
          common_acl(acl, version.acl(), version.owner().empty() ? bucket_.saved.owner() : version.owner());
    }
    return tracker_.check();
  };
  const auto read =
      co_await repository::visit_rows(source_.repository, bucket_.id, tracker_.job().prefix(), tracker_.job().at_us(), visit);
  co_return read ? read : of_target(read.error());
}

task<Result<std::optional<repository::Entry>>> Pass::next() {
  std::optional<repository::Entry> entry;
  while (place_ == batch_.entries.size()) {
    if (batch_.last) co_return entry;
    CO_CHECK(tracker_.check());
    auto batch = co_await reader_->next();
    if (!batch) co_return of_target(batch.error());
    if (!batch->damage.empty()) CO_CHECK(co_await check_target());
    batch_ = *std::move(batch);
    place_ = 0;
    for (repository::Entry& each : batch_.entries) {
      if (!saved_prefix_.empty() && each.key.starts_with(saved_prefix_)) each.key.replace(0, saved_prefix_.size(), prefix_);
    }
    for (const repository::Damage& damage : batch_.damage) damage_.fail(bucket_.saved.name(), damage.key, damage.problem);
    has_met_damage_ |= !batch_.damage.empty();
  }
  if (is_exact_ && batch_.entries[place_].key != tracker_.job().prefix()) co_return entry;
  entry = std::move(batch_.entries[place_++]);
  if (const auto acl = reduced_acls_.find({entry->key, entry->row.version().sequence()}); acl != reduced_acls_.end()) {
    entry->row.mutable_version()->set_acl(acl->second);
  }
  if (entry->row.version().size() > kPrefetchedMax) entry->prefetched.reset();
  co_return entry;
}

Yield Pass::take_damage() { return std::exchange(damage_, Yield()); }

bool Pass::is_destroyed(const repository::Entry& entry) const {
  const auto covers = [&](const std::string& key) { return source_.destroyed.covers(bucket_.saved, key, entry.row.version()); };
  return entry.purged || covers(entry.key) || (!saved_prefix_.empty() && covers(saved_key(entry.key)));
}

bool Pass::admits(const repository::Entry& entry, Yield& yield) const {
  if (is_destroyed(entry)) {
    yield.tally.set_destroyed(yield.tally.destroyed() + 1);
    return false;
  }
  if (!entry.damage.empty()) {
    fail(entry, entry.damage, yield);
    return false;
  }
  if (!entry.row.missing().empty()) fail(entry, "its content was not backed up: " + entry.row.missing(), yield);
  return entry.row.missing().empty();
}

void Pass::fail(const repository::Entry& entry, std::string reason, Yield& yield) const {
  Finding& finding = yield.fail(bucket_.saved.name(), entry.key, std::move(reason));
  if (!entry.row.version().version_id().empty()) finding.set_version_id(entry.row.version().version_id());
}

loader::Item Pass::item_of(const repository::Entry& entry) {
  loader::Item item;
  item.key = entry.key;
  item.version = entry.row.version();
  item.parts.assign(entry.row.parts().begin(), entry.row.parts().end());
  item.cause = metadata::CAUSE_RESTORE;
  // An imported ETag need not be a digest.
  item.opaque_etag = item.version.has_source();
  return item;
}

// In a directory that has lost its mount, every file is missing.
task<Result<void>> Pass::check_target() const {
  const auto files = co_await source_.repository.target().list("", 1);
  if (!files) co_return files.error().as(Errc::unavailable);
  if (files->empty()) co_return Error(Errc::unavailable, "the repository is empty; is it still mounted?");
  co_return Result<void>();
}

task<Result<void>> Pass::check_bucket(const metadata::Bucket& target) const {
  const auto now = co_await services_.metadata.bucket(services_.soon(), target.name());
  if (!now && now.error().code != Errc::not_found) co_return now.error();
  if (now && now->id() == target.id()) co_return Result<void>();
  co_return bucket_gone(target.name());
}

task<Result<std::string>> Pass::read(repository::Entry entry) const {
  const auto content = reader_->content(entry);
  std::string out;
  for (;;) {
    const auto piece = co_await content();
    if (!piece) CO_CHECK(co_await check_target());
    if (!piece) co_return of_target(piece.error());
    if (piece->empty()) co_return out;
    out += as_text(piece->view());
  }
}

task<Result<bool>> Pass::load(const metadata::Bucket& target, repository::Entry entry, loader::Item item, Yield& yield,
                              std::string* read) const {
  const loader::Loader loader(services_.metadata, services_.data, services_.directory, services_.clock, services_.rng);
  Stream::Witness witness;
  item.content = [&](std::uint64_t offset) -> task<Result<std::unique_ptr<gateway::data::Reader>>> {
    std::unique_ptr<gateway::data::Reader> stream = std::make_unique<Stream>(reader_->content(entry), offset, tracker_, witness);
    co_return stream;
  };
  Backoff backoff(kFirstLoadPause, kLongestLoadPause);
  for (int attempt = 1;; ++attempt) {
    CO_CHECK(tracker_.check());
    witness.failed = false;
    if (read != nullptr) witness.digest.emplace(DigestKind::sha256);
    const auto loaded = co_await loader.load(target, item);
    if (loaded) break;
    const Error& error = loaded.error();
    if (is_passing(error) && attempt < kLoadAttempts) {
      co_await services_.clock.sleep(backoff.next(services_.clock.now()));
      continue;
    }
    // One file that cannot be read must not hold up the rest, but a cluster that cannot write must not lose objects.
    if (is_passing(error) && !witness.failed) co_return error;
    if (witness.failed) CO_CHECK(co_await check_target());
    if (error.code == Errc::not_found) CO_CHECK(co_await check_bucket(target));
    fail(entry, error.message, yield);
    co_return false;
  }
  if (read != nullptr) *read = witness.digest->finish();
  yield.count_restored(entry.row.version());
  co_return true;
}

Error bucket_gone(std::string_view name) {
  return {Errc::conflict, fmt::format("the bucket '{}' was deleted during the restore", name)};
}

}  // namespace gabion::backup::restore
