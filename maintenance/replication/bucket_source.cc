#include "maintenance/replication/bucket_source.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "maintenance/replication/link_content.h"

namespace gabion::replication {
namespace {

using gateway::upkeep::FeedCursor;
using gateway::upkeep::FeedItem;
using With = metadata::Metadata::With;

constexpr Duration kClusterPatience = std::chrono::seconds(20);
constexpr std::size_t kHistoryPerPage = 100;

Result<FeedCursor> decode_cursor(const std::string& bytes) {
  FeedCursor out;
  if (out.ParseFromString(bytes)) return out;
  return Error(Errc::corrupt, "the position of the replication cannot be decoded; `gabion admin replication resync` starts over");
}

Item item_of(FeedItem from, bool scan) {
  Item out;
  if (!from.added) out.kind = scan ? Item::Kind::scanned : Item::Kind::changed;
  if (from.removed) out.kind = Item::Kind::removed;
  out.key = std::move(from.stored_key);
  out.version = std::move(from.version);
  out.group = from.group;
  out.time = from.order;
  out.current = from.current;
  return out;
}

class StoredContent final : public Content {
 public:
  StoredContent(const Cluster& cluster, metadata::BucketId bucket, const Item& item)
      : cluster_(cluster), bucket_(bucket), key_(item.key), paced_(item.time == 0) {
    object_.version = item.version;
    object_.group = item.group;
  }

  task<Result<void>> open() {
    size = object_.version.size();
    if (object_.version.manifest() == 0) co_return Result<void>();
    auto held = co_await cluster_.metadata.manifest(cluster_.soon(), object_.group, object_.version.manifest());
    if (held) {
      object_.manifest = *std::move(held);
    } else if (held.error().code == Errc::not_found) {
      CO_CHECK(co_await look_again());
    } else {
      co_return held.error();
    }
    if (object_.version.etag_parts() == 0) co_return Result<void>();
    for (const metadata::PartSpan& part : object_.manifest.parts()) parts.push_back(part.size());
    co_return Result<void>();
  }

  task<Result<Bytes>> read(s3client::Range range) override {
    if (paced_) co_await cluster_.pace.take(range.length);
    auto bytes = co_await read_stored(range);
    if (bytes || bytes.error().code != Errc::not_found) co_return bytes;
    CO_CHECK(co_await look_again());
    bytes = co_await read_stored(range);
    if (bytes || bytes.error().code != Errc::not_found) co_return bytes;
    co_return bytes.error().as(Errc::unavailable);
  }

 private:
  // Its bytes may have moved to another storage class, or its key to another group. Only this decides that it is gone.
  task<Result<void>> look_again() {
    const std::uint64_t sequence = object_.version.sequence();
    CO_TRY(object_,
           co_await cluster_.metadata.version(cluster_.soon(), bucket_, key_, object_.version.version_id(), With::manifest));
    if (object_.version.sequence() != sequence) co_return Error(Errc::not_found, "the version was replaced");
    co_return Result<void>();
  }

  task<Result<Bytes>> read_stored(s3client::Range range) {
    Context ctx = cluster_.soon();
    if (paced_) ctx.priority = Priority::background;
    CO_TRY(const auto reader, co_await cluster_.data.read(ctx, object_.group, object_.version.manifest(), object_.manifest,
                                                          range.offset, range.length));
    const s3client::Source pieces = [&reader] { return reader->next(); };
    co_return co_await collect(pieces, range.length);
  }

  const Cluster cluster_;
  const metadata::BucketId bucket_;
  const std::string key_;
  const bool paced_;
  metadata::Object object_;
};

}  // namespace

Context Cluster::soon() const {
  Context out;
  out.deadline = clock.now() + kClusterPatience;
  return out;
}

gateway::upkeep::VersionFeed feed_of(metadata::Metadata& metadata, metadata::BucketId bucket, const std::string& destination) {
  return {metadata, bucket, "replication/" + hex_encode(as_bytes(sha256(as_bytes(destination)).substr(0, 16)))};
}

BucketSource::BucketSource(const Cluster& cluster, gateway::objects::ChangeWatcher& watcher, metadata::Bucket bucket, Route route)
    : cluster_(cluster),
      bucket_(std::move(bucket)),
      route_(std::move(route)),
      feed_(feed_of(cluster.metadata, bucket_.id(), route_.destination())),
      watch_(watcher.watch(bucket_.id())) {}

task<Result<Batch>> BucketSource::next(std::string cursor) {
  CO_TRY(FeedCursor from, decode_cursor(cursor));
  CO_TRY(auto batch, co_await feed_.next(cluster_.soon(), std::move(from)));
  Batch out;
  out.cursor = batch.cursor.SerializeAsString();
  out.scan = batch.scan;
  out.caught_up = batch.caught_up && !batch.scan;
  out.items.reserve(batch.items.size());
  for (FeedItem& item : batch.items) out.items.push_back(item_of(std::move(item), batch.scan));
  co_return out;
}

task<Result<void>> BucketSource::release(std::string cursor) {
  CO_TRY(FeedCursor until, decode_cursor(cursor));
  co_return co_await feed_.release(cluster_.soon(), std::move(until));
}

task<Result<std::vector<Item>>> BucketSource::history(std::string key, std::optional<std::string> after) {
  metadata::ListVersionsRequest request;
  request.bucket = bucket_.id();
  request.prefix = key;
  request.before = key + '\x01';  // no key has a NUL, so none lies between
  request.reverse = true;
  request.limit = kHistoryPerPage;
  if (after) request.key_marker = key;
  request.version_marker = std::move(after);
  std::vector<Item> out;
  for (bool more = true; more && out.empty();) {
    CO_TRY(const metadata::VersionPage page, co_await cluster_.metadata.list_versions(cluster_.soon(), request));
    for (const metadata::ListedVersion& listed : page.versions) {
      auto found = co_await cluster_.metadata.version(cluster_.soon(), bucket_.id(), key, listed.version_id, With::version);
      if (!found && found.error().code != Errc::not_found) co_return found.error();
      if (!found) continue;
      Item& item = out.emplace_back();
      item.kind = Item::Kind::scanned;
      item.key = key;
      item.version = std::move(found->version);
      item.group = found->group;
      item.current = listed.current;
    }
    more = page.truncated;
    request.key_marker = page.next_key_marker;
    request.version_marker = page.next_version_marker;
  }
  co_return out;
}

task<Result<std::unique_ptr<Content>>> BucketSource::open(const Item& item) {
  if (item.version.has_link()) co_return co_await open_link(cluster_, route_, bucket_, item);
  auto content = std::make_unique<StoredContent>(cluster_, bucket_.id(), item);
  CO_CHECK(co_await content->open());
  co_return std::unique_ptr<Content>(std::move(content));
}

}  // namespace gabion::replication
