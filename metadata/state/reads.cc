#include "metadata/state/reads.h"

#include <algorithm>

#include "metadata/state/apply.h"
#include "metadata/state/bound_rows.h"
#include "metadata/state/journal_bounds.h"
#include "metadata/state/stored_usage.h"
#include "metadata/state/tree_view.h"

namespace gabion::metadata::reads {
namespace {

constexpr int kRereads = 16;
constexpr std::size_t kRecordPageBytes = 4 * MiB;

Error damaged() { return {Errc::corrupt, "a record of the metadata state is damaged"}; }

Result<void> check_owned(const GroupRange& range, BucketId bucket, std::string_view key) {
  if (!range.owns(bucket, key)) return Error(Errc::moved, fmt::format("group {} does not have this key", range.group));
  return {};
}

// What other groups have of it is what group 0 had when they were split off.
Result<void> check_root(const GroupRange& range) {
  if (range.group != kRootGroup) return Error(Errc::moved, "group 0 alone has the buckets and the cluster's state");
  return {};
}

template <class Message>
Result<void> decode(std::string_view bytes, Message& message) {
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return damaged();
  return {};
}

template <class Message>
Result<bool> find(const KvStore& store, Table table, std::string_view key, ReadMode mode, Message& message) {
  TRY(const Row row, store.get(table, key, mode));
  if (row) TRY_OK(decode(*row, message));
  return row.has_value();
}

// The records from `from` up to the end of `prefix`.
template <class Message>
Result<std::vector<Message>> collect(const KvStore& store, Table table, std::string_view prefix, std::string_view from,
                                     std::size_t limit) {
  std::vector<Message> out;
  const auto rows = store.iterate(table, keys::successor(prefix));
  for (rows->seek(from); rows->valid() && out.size() < limit; rows->next()) {
    TRY_OK(decode(rows->value(), out.emplace_back()));
  }
  TRY_OK(rows->status());
  return out;
}

}  // namespace

Result<Bucket> bucket(const State& state, std::string_view name, ReadMode mode) {
  TRY_OK(check_root(state.range));
  Bucket out;
  TRY(const bool found, find(state.store, Table::other, keys::bucket_by_name(name), mode, out));
  if (!found) return Error(Errc::not_found, "no such bucket");
  if (out.name() != name) return foreign_row(Table::other, keys::bucket_by_name(name), mode);
  return out;
}

Result<std::vector<Bucket>> buckets(const State& state) {
  TRY_OK(check_root(state.range));
  const std::string prefix = keys::all_buckets();
  return collect<Bucket>(state.store, Table::other, prefix, prefix, SIZE_MAX);
}

Result<std::vector<Bucket>> owned_buckets(const State& state, const OwnedBucketsRequest& request) {
  TRY_OK(check_root(state.range));
  std::vector<Bucket> out;
  const std::string owned = keys::owned_buckets(request.owner);
  const auto rows = state.store.iterate(Table::other, keys::successor(owned + request.prefix));
  std::string from = owned + request.prefix;
  if (!request.after.empty()) from = std::max(from, owned + request.after + '\0');
  for (rows->seek(from); rows->valid() && out.size() < request.limit; rows->next()) {
    Bucket bucket;
    const std::string row = keys::bucket_by_name(rows->key().substr(owned.size()));
    TRY(const bool found, find(state.store, Table::other, row, ReadMode::wait, bucket));
    if (found) out.push_back(std::move(bucket));  // it may have gone since the scan began
  }
  TRY_OK(rows->status());
  return out;
}

Result<Document> document(const State& state, BucketId bucket, DocumentKind kind, ReadMode mode) {
  TRY_OK(check_root(state.range));
  Document out;
  TRY(const bool found, find(state.store, Table::other, keys::document(bucket, kind), mode, out));
  if (!found) return Error(Errc::not_found, "the bucket has no such document");
  if (out.kind() != kind) return foreign_row(Table::other, keys::document(bucket, kind), mode);
  return out;
}

// This also covers rows that are not bound. The mismatch may be stored, so it fails the one object and not the drive.
Result<void> check_manifest_of(const Object& object, ReadMode mode) {
  if (object.manifest.size() == object.version.size()) return {};
  Error error = foreign_row(Table::manifests, keys::manifest(object.version.manifest()), mode);
  if (error.code == Errc::corrupt) error.code = Errc::internal;
  return error;
}

Result<Manifest> manifest(const KvStore& store, ManifestId id, ReadMode mode) {
  Manifest out;
  TRY(const bool found, find(store, Table::manifests, keys::manifest(id), mode, out));
  if (!found) return Error(Errc::not_found, "no such manifest");
  return out;
}

Result<Object> object(const State& state, BucketId bucket, std::string_view key, Metadata::With with, ReadMode mode) {
  TRY_OK(check_owned(state.range, bucket, key));
  if (needs_view(state, bucket)) {
    return through_view(state, bucket, TreeView::Rows::all,
                        [&](const State& flat) { return object(flat, bucket, key, with, mode); });
  }
  const std::string row = keys::object_row(bucket, key);
  std::uint64_t seen = 0;
  for (int i = 0; i < kRereads; ++i) {
    Object out;
    out.group = state.range.group;
    TRY(const bool found, find(state.store, Table::objects, row, mode, out.version));
    if (!found || out.version.delete_marker()) return Error(Errc::not_found, "no such key");
    if (with == Metadata::With::version || out.version.manifest() == 0) return out;
    TRY(const bool complete, find(state.store, Table::manifests, keys::manifest(out.version.manifest()), mode, out.manifest));
    if (complete) {
      TRY_OK(check_manifest_of(out, mode));
      return out;
    }
    // Between the two reads the version may have been replaced, and then its manifest is gone.
    if (out.version.sequence() == seen) return Error(Errc::corrupt, "an object refers to a manifest that does not exist");
    seen = out.version.sequence();
  }
  return Error(Errc::unavailable, "the object changes faster than it can be read");
}

// While rows are removed that a split has left, they are counted here and where they belong.
// Until a trim ends, the rows of buckets that the group lost are left over, and those of a bucket that it shares count too much.
Result<std::vector<BucketUsage>> usage(const KvStore& live, const Metadata::UsagePosition& after, std::size_t limit,
                                       const GroupRange& range) {
  std::vector<BucketUsage> out;
  const auto store = live.snapshot();
  const auto rows = store->iterate(Table::other, keys::successor(keys::all_usage()));
  TRY(const Row trims, store->get(Table::other, keys::trimming(), ReadMode::wait));
  for (rows->seek(keys::usage(after.bucket, after.writer)); rows->valid() && out.size() < limit; rows->next()) {
    const std::string_view row = rows->key().substr(1);
    const BucketId bucket = load_be64(row.data());
    const std::string_view writer = row.substr(keys::kBucketSize);
    if (bucket == after.bucket && writer == after.writer) continue;
    if (trims && !range.touches(bucket)) continue;
    TRY(const StoredUsage usage, decode_usage(rows->value()));
    out.push_back(shown_usage(bucket, writer, usage));
    out.back().set_dividing(trims && !range.covers(keys::rows_from(bucket, {}), keys::rows_from(bucket + 1, {})));
  }
  TRY_OK(rows->status());
  return out;
}

Result<PartPage> list_parts(const State& state, BucketId bucket, std::string_view key, std::string_view upload_id,
                            std::uint32_t after, std::size_t limit) {
  TRY_OK(check_owned(state.range, bucket, key));
  TRY(const Row row, state.store.get(Table::other, keys::upload(bucket, key, upload_id), ReadMode::wait));
  if (!row) return Error(Errc::not_found, "no such upload");
  TRY(auto stored, apply::decode_upload(*row));
  PartPage page;
  if (after == UINT32_MAX) limit = 0;
  else {
    TRY(page.parts, collect<Part>(state.store, Table::other, keys::parts(stored.number),
                                  keys::part(stored.number, after + 1), limit + 1));
  }
  page.truncated = limit != 0 && page.parts.size() > limit;
  if (page.parts.size() > limit) page.parts.resize(limit);
  page.upload = std::move(stored.upload);
  return page;
}

// Entries of keys that went to another group, or came from one, stay until they are trimmed: that group has them too.
Result<JournalPage> journal(const State& state, BucketId bucket, std::uint64_t after, std::size_t limit) {
  JournalPage page;
  std::vector<JournalEntry>& out = page.entries;
  if (after == UINT64_MAX) limit = 0;
  const auto store = state.store.snapshot();
  const auto rows = store->iterate(Table::journal, keys::successor(keys::rows_from(bucket, {})));
  for (rows->seek(keys::journal(bucket, after + 1)); rows->valid() && out.size() < limit; rows->next()) {
    TRY_OK(decode(rows->value(), out.emplace_back()));
    if (!state.range.owns(bucket, out.back().key())) out.pop_back();
  }
  TRY_OK(rows->status());
  TRY(const JournalBounds bounds, journal_bounds(*store, bucket));
  page.trimmed = bounds.trimmed;
  page.head = bounds.head;
  return page;
}

Result<std::vector<RepairIntent>> repairs(const KvStore& store, std::string_view after_block, std::size_t limit) {
  std::string from = keys::repair(after_block);
  if (!after_block.empty()) from.push_back('\0');
  return collect<RepairIntent>(store, Table::other, keys::all_repairs(), from, limit);
}

Result<std::vector<Doomed>> doomed(const KvStore& store, ManifestId after, std::size_t limit) {
  if (after == UINT64_MAX) return std::vector<Doomed>();
  return collect<Doomed>(store, Table::other, keys::all_doomed(), keys::doomed(after + 1), limit);
}

Result<std::vector<Metadata::ListedManifest>> manifests(const KvStore& store, ManifestId after, std::size_t limit) {
  std::vector<Metadata::ListedManifest> out;
  if (after == UINT64_MAX) return out;
  const auto rows = store.iterate(Table::manifests, {});
  for (rows->seek(keys::manifest(after + 1)); rows->valid() && out.size() < limit; rows->next()) {
    if (rows->key().size() != 8) return damaged();
    Metadata::ListedManifest& listed = out.emplace_back();
    listed.id = load_be64(rows->key().data());
    TRY_OK(decode(rows->value(), listed.manifest));
    listed.manifest.clear_inline_data();
    if (listed.manifest.tier() != 0) listed.manifest.mutable_tier_blocks()->Swap(listed.manifest.mutable_blocks());
    google::protobuf::RepeatedField<std::uint32_t>().Swap(listed.manifest.mutable_frames());  // clearing would keep the memory
  }
  TRY_OK(rows->status());
  return out;
}

Result<std::vector<ManifestId>> live_manifests(const KvStore& store, std::vector<ManifestId> ids) {
  std::sort(ids.begin(), ids.end());
  std::vector<ManifestId> out;
  for (const ManifestId id : ids) {
    Manifest manifest;
    TRY(bool found, find(store, Table::manifests, keys::manifest(id), ReadMode::wait, manifest));
    if (!found || manifest.contents() != 0) {
      TRY(const Row contents, store.get(Table::other, keys::contents(id), ReadMode::wait));
      found = contents.has_value();
    }
    if (found) out.push_back(id);
  }
  return out;
}

Result<Metadata::VersionedClusterState> cluster_state(const State& state, ReadMode mode) {
  TRY_OK(check_root(state.range));
  TRY(const Row row, state.store.get(Table::other, keys::cluster_state(), mode));
  if (!row) return Error(Errc::not_found, "no cluster state was set yet");
  if (row->size() < 8) return damaged();
  Metadata::VersionedClusterState out;
  out.version = load_le<std::uint64_t>(row->data());
  TRY_OK(decode(std::string_view(*row).substr(8), out.state));
  return out;
}

// A page ends between two commands, as positions do, and where it gets long. A change that comes meanwhile may be in it already.
Result<RecordPage> records(const State& state, RecordPosition since, std::size_t limit, ReadMode mode) {
  TRY_OK(check_root(state.range));
  RecordFeed feed;
  TRY_OK(find(state.store, Table::other, keys::record_feed(), mode, feed));
  RecordPage page;
  page.anew = since.after == 0 || feed.forgotten() > std::max(since.after, since.began) || since.after > feed.latest();
  page.next = page.anew ? RecordPosition{0, feed.latest()} : since;
  if (page.next.after == feed.latest()) return page;
  if (mode == ReadMode::cached_only) return Error(Errc::would_block, "what changed is read from the store");
  std::size_t bytes = 0;
  const auto rows = state.store.iterate(Table::other, keys::successor(keys::all_records()));
  for (rows->seek(keys::record(page.next.after + 1, {})); rows->valid(); rows->next()) {
    const std::uint64_t revision = keys::revision_in_row(rows->key());
    page.more = revision != page.next.after && (page.records.size() >= limit || bytes >= kRecordPageBytes);
    if (page.more) break;
    TRY_OK(decode(rows->value(), page.records.emplace_back()));
    bytes += rows->value().size();
    page.next.after = revision;
    if (page.records.back().erased() && revision <= page.next.began) page.records.pop_back();
  }
  TRY_OK(rows->status());
  // Erasures were forgotten between the two looks at the store.
  RecordFeed now;
  TRY_OK(find(state.store, Table::other, keys::record_feed(), mode, now));
  if (now.forgotten() != feed.forgotten()) return records(state, since, limit, mode);
  if (!page.more) page.next.after = std::max(page.next.after, feed.latest());
  return page;
}

Result<Statistics> statistics(const KvStore& store, ReadMode mode) {
  TRY(const Row row, store.get(Table::other, keys::totals(), mode));
  Statistics out;
  if (!row) return out;
  TRY(const Totals totals, decode_totals(*row));
  out.buckets = totals.buckets;
  out.objects = totals.objects;
  out.repairs_pending = totals.repairs;
  out.doomed_pending = totals.doomed;
  if (mode == ReadMode::cached_only) return Error(Errc::would_block, "what is deduplicated is read from the store");
  TRY(out.deduplicated, collect<DeduplicatedBytes>(store, Table::other, keys::all_deduplicated(), keys::all_deduplicated(),
                                                   SIZE_MAX));
  TRY(out.compressed, collect<DeduplicatedBytes>(store, Table::other, keys::all_compressed(), keys::all_compressed(), SIZE_MAX));
  const auto aside = store.iterate(Table::other, keys::successor(keys::all_slices_aside()));
  for (aside->seek(keys::all_slices_aside()); aside->valid(); aside->next()) ++out.slices_pending;
  TRY_OK(aside->status());
  return out;
}

}  // namespace gabion::metadata::reads
