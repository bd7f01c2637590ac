#include "maintenance/replication/comparison.h"

#include <algorithm>
#include <map>
#include <utility>

#include "gateway/objects/disk_restore.h"
#include "gateway/objects/versions.h"
#include "gateway/upkeep/restore_state.h"
#include "gateway/upkeep/version_feed.h"
#include "maintenance/remotes/remotes.h"
#include "maintenance/replication/target_identity.h"

namespace gabion::replication {
namespace {

constexpr int kKeysAskedInPage = 25;  // one by one, so this bounds the time of a page

// Some servers list whole seconds.
bool is_earlier_second(WallMicros one, WallMicros other) { return one / 1'000'000 < other / 1'000'000; }

bool has_etag(const metadata::ListedVersion& here, const s3client::Listed& there) {
  metadata::Version version;
  version.set_etag(here.etag);
  version.set_etag_parts(here.etag_parts);
  return there.etag == gateway::objects::etag_text(version);
}

// `there` is nullptr if the target lists no such object. A target that encrypts has other ETags.
bool listings_agree(const metadata::ListedVersion& here, const s3client::Listed* there) {
  if (there == nullptr || here.delete_marker) return there == nullptr && here.delete_marker;
  return has_etag(here, *there) || (there->size == here.size && there->modified >= here.modified);
}

// A later write or deletion at the target is no loss.
task<Result<bool>> target_lacks(s3client::Client& client, std::string bucket, const metadata::ListedVersion& here) {
  s3client::Request request("HEAD", s3client::ObjectName(bucket, here.key));
  request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
  const auto head = co_await client.call(std::move(request));
  if (head) {
    const auto stamp = gateway::objects::stamp_in(*head);
    if (stamp && stamp->time >= here.modified) co_return false;
    if (is_earlier_second(s3client::object_info(*head).modified, here.modified)) co_return true;
    if (!stamp) co_return false;
  } else {
    if (s3client::retry_helps(head.error())) co_return head.error();
    if (here.delete_marker || head.error().code != Errc::not_found) co_return false;
    if (s3client::error_code(head.error()) != "DeleteMarker") co_return true;
  }
  // On top is a delete marker or an older stamp, which a client's copy of an older replica has too.
  s3client::ListOptions options;
  options.prefix = here.key;
  const auto versions = co_await client.list_versions(std::move(bucket), std::move(options));
  if (!versions) co_return s3client::retry_helps(versions.error()) ? Result<bool>(versions.error()) : Result<bool>(true);
  co_return std::ranges::none_of(versions->entries, [&](const s3client::Listed& there) {
    if (there.key == here.key && there.latest && there.delete_marker) return there.modified > here.modified;
    return there.key == here.key && !there.latest && !is_earlier_second(there.modified, here.modified) &&
           listings_agree(here, there.delete_marker ? nullptr : &there);
  });
}

// Whether the version has been sent to the target, or is a replica from there. What was imported from there is the import's
// concern.
task<Result<bool>> belongs_there(s3client::Client& client, TargetIdentity& target, const Standing& standing, std::string key,
                                 metadata::Version version) {
  if (standing.route.select(key, version) == nullptr) co_return false;
  CO_TRY(const bool is_from_there, co_await target.is_origin_of(client, version));
  if (version.source().replica()) co_return is_from_there;
  gateway::upkeep::FeedCursor cursor;
  const bool passed = cursor.ParseFromString(standing.progress.cursor()) && has_passed(cursor, key, version.sequence());
  co_return !is_from_there && status_of(standing.route, standing.progress, key, version, passed) == Status::completed;
}

task<Result<ComparedPage>> find_losses(Context ctx, metadata::Metadata& metadata, remotes::Remotes& remotes, const OpaqueIds& ids,
                                       const Standing& standing, std::string after) {
  const Route& route = standing.route;
  metadata::ListVersionsRequest request;
  request.bucket = standing.progress.bucket();
  request.key_marker = after;
  if (route.rules.size() == 1) request.prefix = route.rules.front().prefix();
  CO_TRY(const metadata::VersionPage ours, co_await metadata.list_versions(ctx, request));
  ComparedPage out;
  if (ours.truncated) out.next = ours.next_key_marker;
  if (ours.versions.empty()) co_return out;

  CO_TRY(const auto client, co_await remotes.client(ctx, route.remote));
  s3client::ListOptions options;
  options.prefix = request.prefix;
  options.start_after = after;
  const auto theirs = co_await client->list_objects(route.target, std::move(options));
  if (!theirs && s3client::error_code(theirs.error()) != "AccessDenied") co_return theirs.error();
  if (!theirs) {
    out.refusal = theirs.error().message;
    out.next.clear();
    co_return out;
  }
  std::map<std::string_view, const s3client::Listed*> listed;
  for (const s3client::Listed& entry : theirs->entries) listed[entry.key] = &entry;
  const std::string_view their_end = theirs->truncated && !listed.empty() ? listed.rbegin()->first : std::string_view();
  if (their_end > after && their_end < ours.versions.back().key) out.next = their_end;

  TargetIdentity target(route, standing.progress.url());
  int asked = 0;
  for (const metadata::ListedVersion& here : ours.versions) {
    if (!out.next.empty() && here.key > out.next) break;
    ++out.listed;
    const auto there = listed.find(here.key);
    if (!here.current || listings_agree(here, there == listed.end() ? nullptr : there->second)) continue;
    const auto found =
        co_await metadata.version(ctx, request.bucket, here.key, here.version_id, metadata::Metadata::With::version);
    if (!found && found.error().code != Errc::not_found) co_return found.error();
    if (!found) continue;
    const auto is_refusal = [&](const FailedVersion& failed) {
      return failed.key() == here.key && failed.version_id() == here.version_id && failed.reason().starts_with("ReplicaUndone");
    };
    if (std::ranges::any_of(standing.progress.failed(), is_refusal)) {
      out.undone_there.push_back(here.key);
      continue;
    }
    CO_TRY(const bool belongs, co_await belongs_there(*client, target, standing, here.key, found->version));
    if (!belongs) continue;
    CO_TRY(const bool lacks, co_await target_lacks(*client, route.target, here));
    if (lacks) {
      auto stamp = gateway::objects::stamp_of(ids, request.bucket, found->version);
      CO_TRY(const bool is_undone, co_await target.has_undone(*client, here.key, std::move(stamp)));
      (is_undone ? out.undone_there : out.missing).push_back(here.key);
      if (!is_undone && found->version.source().replica()) out.lacks_own = true;
    }
    if (++asked == kKeysAskedInPage) out.next = here.key;
  }
  if (asked < kKeysAskedInPage) out.listed = std::max<std::uint64_t>(out.listed, listed.size());
  co_return out;
}

// Whether the target's current version differs from the one here, and no later write here replaces it.
task<Result<bool>> is_ahead(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket, const s3client::Listed& there) {
  metadata::ListVersionsRequest request;
  request.bucket = bucket;
  request.prefix = there.key;
  request.limit = 1;
  CO_TRY(const metadata::VersionPage page, co_await metadata.list_versions(ctx, request));
  if (page.versions.empty() || page.versions.front().key != there.key) co_return !there.delete_marker;
  const metadata::ListedVersion& here = page.versions.front();
  const bool is_same = there.delete_marker ? here.delete_marker : !here.delete_marker && has_etag(here, there);
  co_return !is_same && !is_earlier_second(there.modified, here.modified);
}

// A delete marker has no stamp at other servers, so every one of that period counts.
task<Result<ComparedPage>> find_undone(Context ctx, metadata::Metadata& metadata, s3client::Client& client,
                                       const Standing& standing, const gateway::objects::DiskRestore& restores,
                                       std::string origin, std::string after) {
  ComparedPage out;
  s3client::ListOptions options;
  options.after = std::move(after);
  if (standing.route.rules.size() == 1) options.prefix = standing.route.rules.front().prefix();
  CO_TRY(s3client::Listing theirs, co_await client.list_versions(standing.route.target, std::move(options)));
  gateway::objects::DiskRestore with_lost = restores;
  *with_lost.add_undone() = restores.lost();
  std::ranges::stable_sort(theirs.entries, {}, &s3client::Listed::key);
  if (theirs.truncated && !theirs.entries.empty()) out.next = theirs.entries.back().key;
  int asked = 0;
  for (const s3client::Listed& there : theirs.entries) {
    ++out.listed;
    if (!there.latest || !gateway::objects::may_be_undone(there.delete_marker ? restores : with_lost, there.key, there.modified))
      continue;
    CO_TRY(const bool differs, co_await is_ahead(ctx, metadata, standing.progress.bucket(), there));
    if (!differs) continue;
    if (there.delete_marker) {
      out.undone.push_back(there.key);
      continue;
    }
    s3client::Request request("HEAD", s3client::ObjectName(standing.route.target, there.key));
    request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
    const auto head = co_await client.call(std::move(request));
    if (!head && s3client::retry_helps(head.error())) co_return head.error();
    const auto stamp = head ? gateway::objects::stamp_in(*head) : std::nullopt;
    if (stamp && gateway::objects::is_undone_replica(with_lost, origin, there.key, *stamp)) {
      (gateway::objects::is_undone_replica(restores, origin, there.key, *stamp) ? out.undone : out.newer).push_back(there.key);
    }
    if (++asked < kKeysAskedInPage) continue;
    out.next = there.key;
    break;
  }
  co_return out;
}

}  // namespace

task<Result<ComparedPage>> compare_page(Context ctx, metadata::Metadata& metadata, remotes::Remotes& remotes,
                                        const OpaqueIds& ids, const Standing& standing, std::string after) {
  CO_TRY(ComparedPage out, co_await find_losses(ctx, metadata, remotes, ids, standing, after));
  CO_TRY(const metadata::Bucket bucket, co_await metadata.bucket(ctx, standing.progress.bucket_name()));
  CO_TRY(const auto restores, co_await gateway::upkeep::read_restore_state(ctx, metadata, bucket));
  if ((restores.undone().empty() && !restores.has_lost()) || !out.refusal.empty()) co_return out;
  CO_TRY(const auto client, co_await remotes.client(ctx, standing.route.remote));
  std::string origin = gateway::objects::stamp_of(ids, bucket.id(), {}).origin;
  auto ahead = co_await find_undone(ctx, metadata, *client, standing, restores, std::move(origin), std::move(after));
  if (!ahead && s3client::retry_helps(ahead.error())) co_return ahead.error();
  if (!ahead) {
    if (out.missing.empty() && out.next.empty()) out.refusal = "its versions cannot be listed: " + ahead.error().message;
    co_return out;
  }
  out.undone = std::move(ahead->undone);
  out.newer = std::move(ahead->newer);
  if (!ahead->next.empty() && (out.next.empty() || ahead->next < out.next)) {
    out.next = ahead->next;
    out.listed = ahead->listed;
  }
  for (auto* keys : {&out.undone, &out.newer, &out.undone_there}) {
    std::erase_if(*keys, [&](const std::string& key) { return !out.next.empty() && key > out.next; });
  }
  co_return out;
}

task<Result<Audit>> audit_page(Context ctx, metadata::Metadata& metadata, s3client::Client& client, const OpaqueIds& ids,
                               const metadata::Bucket& bucket, const Route& route, Audit audit) {
  CO_TRY(const auto restores, co_await gateway::upkeep::read_restore_state(ctx, metadata, bucket));
  ComparedPage page;
  if (!restores.undone().empty() || restores.has_lost()) {
    Standing standing;
    standing.route = route;
    name_progress(bucket, route, standing.progress);
    std::string origin = gateway::objects::stamp_of(ids, bucket.id(), {}).origin;
    CO_TRY(page, co_await find_undone(ctx, metadata, client, standing, restores, std::move(origin), audit.after()));
  }
  const std::vector<std::string>& keys = page.undone.empty() ? page.newer : page.undone;
  audit.set_complete(keys.empty() && page.next.empty());
  // A known change stays in the report until the rest is searched.
  if (audit.complete()) audit.clear_key();
  if (keys.empty()) {
    audit.set_after(page.next);
  } else {
    audit.set_key(keys.front());
    audit.set_lost(page.undone.empty());
  }
  co_return audit;
}

}  // namespace gabion::replication
