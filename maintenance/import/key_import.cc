#include "maintenance/import/key_import.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <map>
#include <set>
#include <utility>

#include "common/crypto/digest.h"
#include "common/storage_classes.h"
#include "gateway/iam/directory.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/names.h"
#include "gateway/objects/stamp.h"
#include "gateway/objects/versions.h"
#include "maintenance/import/local_s3.h"
#include "maintenance/import/source_version.h"

namespace gabion::importer {
namespace {

constexpr int kVersionAttempts = 3;
constexpr std::size_t kTagsDigestBytes = 6;
constexpr std::uint64_t kLargeVersion = 1 * MiB;
constexpr Duration kComparisonTime = std::chrono::hours(48);
constexpr WallMicros kClockSkewMax = 900'000'000;  // beyond it, a server rejects signatures

using Pairs = google::protobuf::RepeatedPtrField<metadata::Pair>;

std::multiset<std::pair<std::string, std::string>> sorted_pairs(const Pairs& pairs) {
  std::multiset<std::pair<std::string, std::string>> out;
  for (const metadata::Pair& pair : pairs) out.emplace(pair.name(), pair.value());
  return out;
}

bool same_pairs(const Pairs& one, const Pairs& other) { return sorted_pairs(one) == sorted_pairs(other); }

// For VersionSource.imported_tags.
std::string tags_digest(const metadata::Version& version) {
  std::string text;
  for (const auto& [name, value] : sorted_pairs(version.tags())) text.append(name).append(1, '\0').append(value).append(1, '\0');
  return sha256(as_bytes(text + version.acl())).substr(0, kTagsDigestBytes);
}

bool is_locked_longer(const metadata::Version& one, const metadata::Version& other, WallMicros now) {
  return (one.lock().legal_hold() && !other.lock().legal_hold()) ||
         one.lock().until_us() > std::max(other.lock().until_us(), now);
}

bool same_retention(const metadata::Version& one, const metadata::Version& other) {
  return one.lock().mode() == other.lock().mode() && one.lock().until_us() == other.lock().until_us();
}

bool same_metadata(const metadata::Version& one, const metadata::Version& other) {
  return one.content_type() == other.content_type() && same_pairs(one.headers(), other.headers()) &&
         same_pairs(one.user_metadata(), other.user_metadata());
}

// Empty if there are none.
std::string differences(const metadata::Version& one, const metadata::Version& other) {
  std::vector<std::string_view> names;
  if (!same_metadata(one, other)) names.emplace_back("metadata");
  if (!same_pairs(one.tags(), other.tags())) names.emplace_back("tags");
  if (one.acl() != other.acl()) names.emplace_back("ACL");
  if (!same_retention(one, other)) names.emplace_back("retention");
  if (one.lock().legal_hold() != other.lock().legal_hold()) names.emplace_back("legal hold");
  return fmt::format("{}", fmt::join(names, ", "));
}

bool concerns_only_the_version(const Error& error) {
  return error.code == Errc::conflict || error.code == Errc::invalid || error.code == Errc::too_large ||
         error.code == Errc::corrupt;
}

std::string unreadable(const Error& error) {
  const std::string_view hint = error.code == Errc::invalid ? " (is it encrypted with a customer-provided key?)" : "";
  return fmt::format("it cannot be read from the source{}: {}", hint, error.message);
}

}  // namespace

KeyImport::KeyImport(Job& job, BucketPair& bucket, SourceVersions source, LocalVersions local, bool may_remove)
    : job_(job),
      bucket_(bucket),
      source_(std::move(source)),
      local_(std::move(local)),
      may_remove_(may_remove),
      key_(source_.empty() ? local_.front().key : source_.front().key),
      imports_(source_.size()),
      is_matched_(local_.size()) {
  std::multimap<std::string, std::size_t> places;
  for (std::size_t i = 0; i < local_.size(); ++i) places.emplace(signature_of(local_[i]), i);
  for (std::size_t i = 0; i < source_.size(); ++i) {
    tally_.set_versions(tally_.versions() + 1);
    tally_.set_bytes(tally_.bytes() + source_[i].size);
    const auto [first, end] = places.equal_range(signature_of(source_[i]));
    if (first == end) continue;
    imports_[i] = first->second;
    is_matched_[first->second] = true;
    places.erase(first);
  }
}

bool KeyImport::has_work() const {
  if (std::ranges::count(imports_, std::optional<std::size_t>()) != 0) return true;
  if (job_.step() == STEP_COPY) return false;
  return !job_.order.skips_attributes() || job_.order.reads_content() || local_.size() != source_.size();
}

bool KeyImport::has_large_version() const {
  return std::ranges::any_of(source_, [](const s3client::Listed& version) { return version.size > kLargeVersion; });
}

void KeyImport::report(const std::string& version, std::string_view reason) {
  job_.report(tally_, finding_of(bucket_.name, key_, version, reason));
}

// After an error of the source, listing the key again tells whether the source is away, has changed, or has a bad version.
task<Result<KeyImport::Fate>> KeyImport::attempt(const s3client::Listed& listed, const Work& work) {
  for (int round = 1;; ++round) {
    CO_CHECK(job_.check_running());
    SourceVersion source(job_, bucket_, listed);
    const auto done = co_await work(source);
    if (done) co_return Fate::done;
    const Error& error = done.error();
    CO_CHECK(job_.check_running());
    if (!source.has_failed() && !concerns_only_the_version(error)) co_return error;
    if (!source.has_failed() || error.code == Errc::invalid) {
      report(listed.version, source.has_failed() ? unreadable(error) : error.message);
      co_return Fate::failed;
    }
    CO_TRY(const SourceVersions now, co_await source_versions(job_, bucket_, key_));
    const std::string signature = signature_of(listed);
    if (std::ranges::none_of(now, [&](const s3client::Listed& other) { return signature_of(other) == signature; })) {
      tally_.set_changing(tally_.changing() + 1);
      co_return Fate::later;
    }
    const bool may_pass = s3client::retry_helps(error);
    if (!may_pass || round == kVersionAttempts) {
      report(listed.version, unreadable(error));
      co_return may_pass&& job_.step() == STEP_COPY ? Fate::later : Fate::failed;
    }
    CO_CHECK(co_await job_.pause(std::chrono::milliseconds(500) * round));
  }
}

task<Result<std::optional<metadata::Object>>> KeyImport::read_local(const metadata::ListedVersion& listed) const {
  using With = metadata::Metadata::With;
  const With with = job_.step() == STEP_VERIFY && job_.order.reads_content() ? With::manifest : With::version;
  auto found = co_await job_.services.metadata.version(job_.soon(), bucket_.record.id(), key_, listed.version_id, with);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  std::optional<metadata::Object> out;
  if (found && found->version.modified_us() == listed.modified && found->version.etag() == listed.etag) out = *std::move(found);
  co_return out;
}

task<Result<void>> KeyImport::copy(SourceVersion& source, const s3client::Listed& listed) {
  const Services& services = job_.services;
  CO_CHECK(co_await check_not_undone(listed));
  CO_TRY(loader::Item item, co_await source.item());
  item.after = newest_sequence_;
  metadata::Version& version = item.version;
  version.mutable_source()->set_origin(bucket_.origin);
  version.mutable_source()->set_version(listed.version);
  version.mutable_source()->set_imported_tags(tags_digest(version));
  if (!listed.delete_marker) {
    const bool is_standard = class_text(listed.storage_class) == kStandardClass;
    const bool has_class = !is_standard && services.data.has_class(listed.storage_class);
    if (!is_standard && !has_class) {
      job_.note(bucket_.name, {}, fmt::format("there is no storage class {} here: the default is used", listed.storage_class));
    }
    version.set_storage_class(has_class ? listed.storage_class : services.accounts.default_class(job_.order.tenant()));
    version.set_encryption(bucket_.encryption);
    if (!equals_ignoring_case(gateway::objects::etag_text(version), listed.etag)) {
      job_.note(bucket_.name, {}, "ETags that are not MD5 digests are replaced");
    }
  }
  auto loaded = co_await services.loader.load(bucket_.record, item);
  // Some servers make up their ETags. Bytes that are the same when they are read twice were not damaged on the way.
  if (!loaded && loaded.error().code == Errc::corrupt && !version.has_checksum()) {
    CO_TRY(const auto reader, co_await source.open(0));
    CO_TRY(*version.mutable_checksum(), co_await checksum_of(*reader));
    loaded = co_await services.loader.load(bucket_.record, item);
    if (loaded)
      job_.note(bucket_.name, key_, "its ETag is not the MD5 of its content; both are copied as the source serves them");
  }
  CO_CHECK(loaded);
  newest_sequence_ = loaded->version.sequence();
  job_.progress.set_copied_versions(job_.progress.copied_versions() + 1);
  job_.progress.set_copied_bytes(job_.progress.copied_bytes() + loaded->bytes);
  co_return Result<void>();
}

// The first reason is usually that it still cannot be read.
task<Result<void>> KeyImport::explain_gap(SourceVersion& source, const s3client::Listed& listed) {
  if (!listed.delete_marker) CO_CHECK(co_await source.attributes());
  CO_CHECK(co_await check_not_undone(listed));
  if (has_replicas_) {
    co_return Error(Errc::conflict,
                    "the key was written here before this version was imported, so only the source's history has it; "
                    "copy it if you need it, and delete it there");
  }
  if (job_.step() == STEP_VERIFY) co_return Error(Errc::conflict, "this version is missing here");
  co_return Error(Errc::conflict, "newer versions are imported already: delete all versions of the key here to import it again");
}

task<Result<std::optional<WallMicros>>> KeyImport::stamped_time(const s3client::Listed& listed) const {
  s3client::Request request("HEAD", s3client::ObjectName(bucket_.name, key_, listed.version));
  request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
  const auto head = co_await job_.source->call(std::move(request));
  std::optional<WallMicros> time;
  if (!head && s3client::retry_helps(head.error())) co_return head.error();
  if (!head) co_return time;  // copying it reports the cause
  // Gabion also tells the stamps of its own versions.
  const bool is_gabion = !head->header(std::string(gateway::objects::kStampHeader)).empty();
  if (is_gabion && head->header("x-amz-replication-status") != "REPLICA") co_return time;
  if (const auto stamp = gateway::objects::stamp_in(*head)) time = stamp->time;
  co_return time;
}

// A delete marker has no stamp, so every one of that period counts.
task<Result<void>> KeyImport::check_not_undone(const s3client::Listed& listed) {
  if (!gateway::objects::may_be_undone(bucket_.restores, key_, listed.modified)) co_return Result<void>();
  if (!listed.delete_marker) {
    CO_TRY(const auto written, co_await stamped_time(listed));
    if (!gateway::objects::is_undone(bucket_.restores, key_, written.value_or(0))) co_return Result<void>();
  }
  has_undone_ = true;
  co_return Error(Errc::conflict,
                  "it may be a replica of a change that a restore of this bucket has undone, and is left out. "
                  "Delete this version at the source; if you want the change, first repeat it there");
}

// The listings decide most cases, so that a pass makes no request for each replica. A client that copies an object at the source
// copies its stamp too, so each version here has at most one replica.
task<Result<void>> KeyImport::match_replicas() {
  if (std::ranges::count(imports_, std::optional<std::size_t>()) == 0) co_return Result<void>();
  std::list<std::size_t> own;
  for (std::size_t i = 0; i < local_.size(); ++i) {
    if (is_matched_[i] || bucket_.record.versioning() == metadata::VERSIONING_NEVER) continue;
    CO_TRY(const auto object, co_await read_local(local_[i]));
    if (object && !is_import(object->version)) own.push_back(i);
  }
  const bool replicates =
      std::ranges::count(bucket_.record.documents(), metadata::DOCUMENT_REPLICATION, &metadata::Document::kind) != 0;
  for (std::size_t i = 0; i < source_.size() && !own.empty(); ++i) {
    if (imports_[i]) continue;
    const metadata::Version there = stored_form(source_[i]);
    // A delete marker has no stamp that could make up for a slow clock.
    const WallMicros arrived = there.modified_us() + (there.delete_marker() && replicates ? kClockSkewMax : 0);
    auto original = std::ranges::find_if(own, [&](std::size_t place) {
      const metadata::ListedVersion& here = local_[place];
      return here.etag == there.etag() && here.size == there.size() && here.modified / 1'000'000 <= arrived / 1'000'000;
    });
    if (original == own.end() && !there.delete_marker()) {
      CO_TRY(const auto time, co_await stamped_time(source_[i]));
      original = std::ranges::find_if(own, [&](std::size_t place) { return local_[place].modified == time; });
    }
    if (original == own.end()) continue;
    imports_[i] = *original;
    is_matched_[*original] = true;
    has_replicas_ = true;
    own.erase(original);
  }
  co_return Result<void>();
}

bool KeyImport::source_has_gone_back() const {
  if (source_.empty() || local_.empty() || imports_.back() || is_matched_.back()) return false;
  return stored_form(source_.back()).modified_us() / 1'000'000 < local_.back().modified / 1'000'000;
}

task<Result<void>> KeyImport::copy_missing() {
  std::size_t first_new = source_.size();
  while (first_new != 0 && !imports_[first_new - 1] && job_.step() != STEP_VERIFY) --first_new;
  for (std::size_t i = 0; i < first_new; ++i) {
    const Work work = [this, i](SourceVersion& source) { return explain_gap(source, source_[i]); };
    if (!imports_[i]) CO_CHECK(co_await attempt(source_[i], work));
  }
  if (first_new == source_.size()) co_return Result<void>();
  if (!local_.empty()) {
    CO_TRY(const auto newest, co_await read_local(local_.back()));
    if (!newest || !(is_matched_.back() || is_import(newest->version))) {
      report(source_.back().version, "the key was written here or imported from another server, and is left as it is");
      co_return Result<void>();
    }
    if (source_has_gone_back()) {
      report(source_.back().version,
             "the source has an older version than the one imported, as after a restore of a snapshot; the newer one is kept. "
             "To take the older one, delete all versions of the key here");
      co_return Result<void>();
    }
    newest_sequence_ = newest->version.sequence();
  }
  for (std::size_t i = first_new; i < source_.size(); ++i) {
    const Work work = [this, i](SourceVersion& source) { return copy(source, source_[i]); };
    CO_TRY(const Fate fate, co_await attempt(source_[i], work));
    if (fate == Fate::later) break;  // newer versions would take its place in the order
  }
  co_return Result<void>();
}

task<Result<void>> KeyImport::compare_content(SourceVersion& source, metadata::Object object) {
  const std::uint64_t size = object.version.size();
  CO_TRY(const auto theirs, co_await source.open(0));
  CO_TRY(const metadata::Checksum expected, co_await checksum_of(*theirs));
  Context ctx = job_.soon();
  ctx.deadline = job_.services.clock.now() + kComparisonTime;
  CO_TRY(const auto ours,
         co_await job_.services.data.read(ctx, object.group, object.version.manifest(), std::move(object.manifest), 0, size));
  CO_TRY(const metadata::Checksum found, co_await checksum_of(*ours));
  if (found.value() != expected.value()) co_return Error(Errc::corrupt, "its content differs");
  co_return Result<void>();
}

Error KeyImport::dispute(std::string_view differing) {
  auto& disputed = *job_.progress.mutable_pass()->mutable_disputed();
  if (std::ranges::count(disputed, bucket_.name) == 0) *disputed.Add() = bucket_.name;
  return {Errc::conflict, fmt::format("it differs in {}, and was written or changed here; make both sides equal", differing)};
}

// A replica has other metadata than its original, and its lock may be rounded to seconds.
task<Result<void>> KeyImport::compare_replica(SourceVersion& source, const metadata::ListedVersion& listed) {
  CO_TRY(auto object, co_await read_local(listed));
  if (!object) co_return Result<void>();
  metadata::Version& here = object->version;
  here.mutable_lock()->set_until_us(here.lock().until_us() + 1'000'000);
  CO_TRY(const metadata::Version there, co_await source.attributes());
  if (is_locked_longer(there, here, job_.services.clock.wall())) co_return dispute("its lock");
  if (!same_pairs(here.tags(), there.tags())) co_return dispute("tags");
  co_return Result<void>();
}

task<Result<void>> KeyImport::update(const metadata::Version& have, const metadata::Version& want, bool is_current) {
  // It may have been set here.
  if (is_locked_longer(have, want, job_.services.clock.wall())) {
    co_return Error(Errc::conflict, fmt::format("it differs in {}, and it is locked here", differences(have, want)));
  }
  metadata::Command command;
  metadata::ChangeVersion& change = *command.mutable_change_version();
  change.set_bucket(bucket_.record.id());
  change.set_key(key_);
  change.set_if_sequence(have.sequence());
  *change.mutable_tags()->mutable_tags() = want.tags();
  change.set_bypass_governance(true);
  if (have.acl() != want.acl()) change.set_acl(want.acl());
  if (!same_retention(have, want)) *change.mutable_retention() = want.lock();
  if (have.lock().legal_hold() != want.lock().legal_hold()) change.set_legal_hold(want.lock().legal_hold());
  if (same_metadata(have, want)) {
    change.set_version_id(have.version_id());
  } else if (is_current) {
    change.mutable_attributes()->set_content_type(want.content_type());
    *change.mutable_attributes()->mutable_headers() = want.headers();
    *change.mutable_attributes()->mutable_user_metadata() = want.user_metadata();
  } else {
    co_return Error(Errc::conflict, "its metadata has changed, and it is not the current version");
  }
  CO_TRY(const auto result, co_await job_.services.metadata.commit(job_.soon(), std::move(command)));
  if (result.outcome() != metadata::APPLIED) {
    const std::string_view why = result.outcome() == metadata::LOCKED ? "it is locked here" : "it was changed here meanwhile";
    co_return Error(Errc::conflict, fmt::format("it differs in {}, and {}", differences(have, want), why));
  }
  job_.progress.set_updated_versions(job_.progress.updated_versions() + 1);
  co_return Result<void>();
}

task<Result<void>> KeyImport::compare(SourceVersion& source, const metadata::ListedVersion& listed) {
  CO_TRY(auto object, co_await read_local(listed));
  if (!object) co_return Result<void>();  // a client has replaced it
  if (!job_.order.skips_attributes()) {
    CO_TRY(metadata::Version want, co_await source.attributes());
    if (!bucket_.has_acls) want.set_acl(object->version.acl());
    const std::string differing = differences(object->version, want);
    if (!differing.empty() && job_.step() == STEP_VERIFY) co_return Error(Errc::conflict, "it differs in " + differing);
    const std::string& imported = object->version.source().imported_tags();
    const std::string present = tags_digest(object->version);
    const bool would_undo = !imported.empty() && present != imported && present != tags_digest(want);
    if (!differing.empty() && (would_undo || !is_import(object->version))) co_return dispute(differing);
    if (!differing.empty()) CO_CHECK(co_await update(object->version, want, listed.current));
  }
  if (job_.step() != STEP_VERIFY || !job_.order.reads_content() || listed.size == 0) co_return Result<void>();
  co_return co_await compare_content(source, *std::move(object));
}

task<Result<void>> KeyImport::remove(const metadata::Version& version) {
  metadata::Command command;
  metadata::DeleteObject& deletion = *command.mutable_delete_object();
  deletion.set_bucket(bucket_.record.id());
  deletion.set_key(key_);
  deletion.set_versioning(bucket_.record.versioning());
  deletion.set_version_id(version.version_id());
  deletion.mutable_conditions()->set_if_sequence(version.sequence());
  CO_TRY(const auto result, co_await job_.services.metadata.commit(job_.soon(), std::move(command)));
  if (result.outcome() == metadata::APPLIED) job_.progress.set_removed_versions(job_.progress.removed_versions() + 1);
  if (result.outcome() == metadata::LOCKED)
    report(version.source().version(), "the source no longer has it, but it is locked here");
  co_return Result<void>();
}

// The source lacks this version, and the import may not remove it.
void KeyImport::name_foreign(const metadata::Version& version, bool is_current) {
  if (remotes::is_import_of(version.source().origin(), bucket_.name)) {
    job_.note_difference(
        bucket_.name, {},
        "it keeps objects that were imported from another server, or from a bucket of this name that the source has deleted; "
        "if they are obsolete, delete the bucket here and start again");
  } else if (is_current && !source_.empty() && imports_.back() && !job_.order.was_finished()) {
    job_.note_difference(bucket_.name, key_, "it was written or deleted here, which hides the source's version");
  }
}

// A long listing can miss a version, so the source is asked again for just this key.
task<Result<void>> KeyImport::remove_surplus() {
  std::optional<std::set<std::string>> at_source;
  for (std::size_t i = 0; i < local_.size(); ++i) {
    if (is_matched_[i]) continue;
    CO_TRY(const auto object, co_await read_local(local_[i]));
    if (object && !is_import(object->version)) name_foreign(object->version, local_[i].current);
    if (!object || !is_import(object->version)) continue;
    if (!at_source) {
      CO_TRY(const SourceVersions now, co_await source_versions(job_, bucket_, key_));
      at_source.emplace();
      for (const s3client::Listed& version : now) at_source->insert(signature_of(version));
    }
    if (at_source->contains(signature_of(local_[i])) || at_source->size() > kVersionsOfKeyMax) continue;
    const std::string& id = object->version.source().version();
    if (job_.step() == STEP_VERIFY) {
      report(id, "the source no longer has it");
    } else if (may_remove_) {
      CO_CHECK(co_await remove(object->version));
    } else {
      report(id, "the source no longer has it; it is kept because the source's bucket is empty");
    }
  }
  co_return Result<void>();
}

task<Result<void>> KeyImport::run() {
  const bool is_storable = !key_.empty() && gateway::objects::check_key(key_) && !gateway::objects::climbs_out(key_);
  if (!source_.empty() && !is_storable) {
    report({}, "a key must be UTF-8 of at most 1024 bytes, and must not lead out of the bucket with '..'");
    co_return Result<void>();
  }
  if (!source_.empty() && !job_.services.local.can_name(key_)) {
    report({}, "S3 could not reach this key; start the server with --leading-slash keep");
    co_return Result<void>();
  }
  if (std::max(source_.size(), local_.size()) > kVersionsOfKeyMax) {
    report({}, fmt::format("the key has more than {} versions", kVersionsOfKeyMax));
    co_return Result<void>();
  }
  const bool compares = job_.step() != STEP_COPY && (!job_.order.skips_attributes() || job_.order.reads_content());
  const auto listed_alike = imports_;
  CO_CHECK(co_await match_replicas());
  for (std::size_t i = 0; compares && i < source_.size(); ++i) {
    if (!imports_[i] || source_[i].delete_marker || (!listed_alike[i] && job_.order.skips_attributes())) continue;
    const auto comparison = listed_alike[i] ? &KeyImport::compare : &KeyImport::compare_replica;
    const Work work = [this, i, comparison](SourceVersion& source) { return (this->*comparison)(source, local_[*imports_[i]]); };
    CO_CHECK(co_await attempt(source_[i], work));
  }
  CO_CHECK(co_await copy_missing());
  const bool keeps_all = has_undone_ || job_.step() == STEP_COPY || (job_.step() == STEP_FINISH && source_has_gone_back());
  if (!keeps_all) CO_CHECK(co_await remove_surplus());
  co_return Result<void>();
}

}  // namespace gabion::importer
