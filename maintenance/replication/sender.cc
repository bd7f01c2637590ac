#include "maintenance/replication/sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "gateway/objects/versions.h"
#include "maintenance/remotes/import_origin.h"

namespace gabion::replication {
namespace {

constexpr std::uint64_t kPieceBytes = 4 * MiB;
constexpr std::uint64_t kS3PartBytesMin = 5 * MiB, kS3PartBytesMax = 5 * GiB;
constexpr std::uint32_t kMarkersSearched = 20, kVersionsSearched = 1000;
// Every other version would get the same answer, until the rule, the remote or the target is corrected.
constexpr std::string_view kCodesOfSetup[] = {"PermanentRedirect", "TemporaryRedirect", "InvalidBucketName",
                                              "InvalidStorageClass"};

bool refuses_version(const Error& error) {
  const std::string_view code = s3client::error_code(error);
  if (code.empty() || code.starts_with("KMS") || std::ranges::count(kCodesOfSetup, code) != 0) return false;
  return error.code == Errc::invalid || error.code == Errc::too_large;
}

// An object that was appended to has parts of any size.
bool can_repeat_parts(const std::vector<std::uint64_t>& parts) {
  if (parts.empty() || std::ranges::max(parts) > kS3PartBytesMax) return false;
  return std::all_of(parts.begin(), parts.end() - 1, [](std::uint64_t size) { return size >= kS3PartBytesMin; });
}

std::string take_revision(Stamp& stamp) {
  constexpr std::size_t kVersionDigits = 32;
  if (stamp.version.size() <= kVersionDigits) return {};
  std::string revision = stamp.version.substr(kVersionDigits);
  stamp.version.resize(kVersionDigits);
  return revision;
}

}  // namespace

Sender::Sender(const Needs& needs, const Item& item, const Rule& rule)
    : needs_(needs),
      item_(item),
      rule_(rule),
      stamp_(gateway::objects::stamp_of(needs.ids, needs.bucket, item.version)),
      revision_(take_revision(stamp_)),
      name_(rule.bucket(), item.key) {
  if (item.version.posted_us() != 0) revision_ = fmt::format("{:016x}", item.version.posted_us());
}

task<Result<Delivered>> Sender::send(bool careful) {
  if (needs_customer_key(item_.version)) co_return Error(Errc::invalid, "the object is encrypted with a customer's key (SSE-C)");
  const auto named = co_await check_name();
  auto delivered = named ? co_await deliver(careful || item_.kind != Item::Kind::added) : Result<Delivered>(named.error());
  if (delivered) {
    const auto kept = co_await check_name();
    if (kept) co_return delivered;
    delivered = kept.error();
  }
  if (own_error_) {
    const Errc code = own_error_->code;
    if (code == Errc::not_found) co_return Delivered();
    if (code == Errc::invalid || code == Errc::exhausted) co_return *own_error_;
    co_return own_error_->within("the object cannot be read").as(Errc::corrupt);
  }
  const Error& error = delivered.error();
  if (s3client::error_code(error) == "ReplicaExists") co_return Delivered();
  if (s3client::error_code(error) == "ReplicaSuperseded") co_return Delivered{Delivered::How::superseded};
  // Only a current version makes the two sites serve different things.
  if (s3client::error_code(error) == "ReplicaUndone" && item_.time == 0 && !item_.current) co_return Delivered();
  co_return error.as(refuses_version(error) ? Errc::invalid : Errc::unavailable);
}

task<Result<Delivered>> Sender::deliver(bool careful) {
  const bool is_marker = item_.version.delete_marker();
  if (remotes::is_import_of(item_.version.source().origin(), name_.bucket)) {
    CO_TRY(const bool is_there, co_await has_original(item_.version));
    if (is_there) co_return co_await update_original();
  }
  if (careful) {
    CO_TRY(const Position position, co_await find_position());
    // The target's later write has no stamp, or that of the replica of which it is a copy.
    if (position.newest && needs_.newest_import.sequence() > item_.version.sequence()) {
      CO_TRY(const bool is_below, co_await has_original(needs_.newest_import));
      if (is_below) co_return co_await deliver_noncurrent(*position.newest);
    }
    const std::optional<Stamp> there = position.newest ? position.newest->stamp : std::nullopt;
    if (there && there->names_same_version(stamp_)) {
      if (item_.kind == Item::Kind::added) co_return Delivered();
      if (position.deleted && item_.current && item_.time == 0) {
        co_return own_error_.emplace(Errc::invalid,
                                     "it is current here, but has a delete marker at the target; remove that marker "
                                     "there, or upload or copy the object again");
      }
      co_return co_await update(*position.newest, !position.deleted);
    }
    if (there && is_later(needs_.ids, *there, stamp_)) {
      if (item_.current && item_.time == 0 && there->origin == stamp_.origin && !position.deleted) {
        co_return own_error_.emplace(Errc::invalid,
                                     "the target has a later version that this bucket once sent and no longer has; copy that one "
                                     "back, or upload or copy the object again");
      }
      if (item_.kind != Item::Kind::added) co_return co_await deliver_noncurrent(*position.newest);
      co_return Delivered{there->origin != stamp_.origin ? Delivered::How::superseded : Delivered::How::needless};
    }
    if (position.newest && is_later_write(position.newest->head, item_.version, stamp_)) {
      co_return Delivered{Delivered::How::superseded};
    }
    // Markers carry no stamp at other servers, so any marker above the older versions stands for this one.
    if (is_marker && position.deleted) co_return Delivered();
    // A change must not bring back what has been deleted there.
    if (position.deleted && item_.kind == Item::Kind::changed && item_.time != 0) co_return Delivered();
  }
  if (is_marker) co_return co_await put_marker();
  co_return co_await put_content(stamp_);
}

// --- What the target has ---

task<Result<Sender::Replica>> Sender::describe(std::string version) {
  Replica out;
  out.name = s3client::ObjectName(name_.bucket, name_.key, std::move(version));
  s3client::Request request("HEAD", out.name);
  request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
  auto head = co_await needs_.client.call(std::move(request));
  // An object with a customer's key gets 400, and is nobody's replica.
  if (!head && head.error().code == Errc::invalid && !out.name.version.empty()) co_return out;
  CO_TRY(out.head, std::move(head));
  out.name.version = out.head.header("x-amz-version-id");
  out.stamp = stamp_in(out.head);
  if (out.stamp) out.revision = take_revision(*out.stamp);
  co_return out;
}

task<Result<std::vector<s3client::Listed>>> Sender::list_versions(std::uint32_t limit) {
  s3client::ListOptions options;
  options.prefix = name_.key;
  options.limit = limit;
  CO_TRY(auto page, co_await needs_.client.list_versions(name_.bucket, std::move(options)));
  std::erase_if(page.entries, [&](const s3client::Listed& entry) { return entry.key != name_.key; });
  co_return std::move(page.entries);
}

// Some servers drop an empty part of a key: they answer for "/a" with the object "a", and list only that.
task<Result<void>> Sender::check_name() {
  if (!name_.key.starts_with('/') && name_.key.find("//") == std::string::npos) co_return Result<void>();
  const auto there = co_await describe("");
  if (!there) co_return s3client::retry_helps(there.error()) ? Result<void>(there.error()) : Result<void>();
  const auto listed = co_await list_versions(1);
  if (!listed && listed.error().code != Errc::invalid) co_return listed.error();
  if (listed && !listed->empty()) co_return Result<void>();
  co_return own_error_.emplace(Errc::invalid, "the target drops a leading or doubled slash, and so takes this key for another");
}

task<Result<Sender::Position>> Sender::find_position() {
  Position out;
  auto current = co_await describe("");
  if (current) {
    out.newest = *std::move(current);
    co_return out;
  }
  const Error& error = current.error();
  if (error.code == Errc::not_found && s3client::error_code(error) != "DeleteMarker") co_return out;
  if (s3client::retry_helps(error)) co_return error;
  // The answer to a HEAD has no body, so a listing also tells why the target refuses.
  CO_TRY(const auto versions, co_await list_versions(kMarkersSearched));
  out.deleted = std::ranges::any_of(versions, [](const s3client::Listed& entry) { return entry.latest && entry.delete_marker; });
  const auto newest = std::ranges::find(versions, false, &s3client::Listed::delete_marker);
  if (newest == versions.end()) co_return out;
  CO_TRY(out.newest, co_await describe(newest->version));
  co_return out;
}

// Sending an imported version back would put it above later writes there, or undo its deletion.
task<Result<bool>> Sender::has_original(const metadata::Version& imported) {
  CO_TRY(const bool is_origin, co_await needs_.target.is_origin_of(needs_.client, imported));
  if (is_origin && !needs_.sends_back) co_return true;
  // The same server may have two addresses.
  const auto versions = co_await list_versions(kVersionsSearched);
  if (!versions && s3client::retry_helps(versions.error())) co_return versions.error();
  const std::string& id = imported.source().version();
  const auto is_original = [&](const s3client::Listed& listed) {
    return listed.version == (id.empty() ? "null" : id) && listed.modified == imported.modified_us();
  };
  co_return versions.has_value() && std::ranges::any_of(*versions, is_original);
}

// A version with the same ETag counts if it has no stamp, for which its metadata may have left no room.
task<Result<std::optional<Sender::Replica>>> Sender::find_replica(std::vector<s3client::Listed> versions) {
  // Most targets keep the ETag, so the first question usually finds it.
  const std::string etag = gateway::objects::etag_text(item_.version);
  std::ranges::stable_partition(versions, [&](const s3client::Listed& listed) { return listed.etag == etag; });
  std::optional<Replica> unstamped;
  for (const s3client::Listed& listed : versions) {
    if (listed.delete_marker || (listed.size != item_.version.size() && !item_.version.has_link())) continue;
    CO_TRY(Replica replica, co_await describe(listed.version));
    if (replica.stamp && replica.stamp->names_same_version(stamp_)) co_return std::optional(std::move(replica));
    if (!replica.stamp && listed.etag == etag) unstamped = std::move(replica);
  }
  co_return unstamped;
}

// --- History ---

task<Result<Delivered>> Sender::deliver_noncurrent(const Replica& newest) {
  const bool fills = needs_.fills_history && !item_.current && !newest.name.version.empty() && newest.name.version != "null";
  // Only Gabion stores a replica by its time. Any other server would make it the current version.
  const bool can_insert = !newest.head.header(std::string(gateway::objects::kStampHeader)).empty() && newest.stamp &&
                          newest.stamp->time > stamp_.time;
  if (item_.version.delete_marker()) {
    if (fills && can_insert) co_return co_await put_marker();
    co_return Delivered();
  }
  // A scan takes the place of the changes that were pending when it began.
  const bool updates = item_.kind == Item::Kind::changed || !item_.version.tags().empty() || item_.version.has_lock();
  if (!fills && !updates) co_return Delivered();
  CO_TRY(auto versions, co_await list_versions(kVersionsSearched));
  const bool has_all = versions.size() < kVersionsSearched;
  CO_TRY(auto replica, co_await find_replica(std::move(versions)));
  if (replica && replica->stamp && updates) co_return co_await update(*std::move(replica), false);
  if (replica || !fills || !has_all) co_return Delivered();
  if (!can_insert) co_return Delivered{Delivered::How::gap};
  auto stored = co_await put_content(stamp_);
  if (stored || s3client::error_code(stored.error()) != "ReplicaSuperseded") co_return stored;
  const bool lost_conflict = newest.stamp->origin != stamp_.origin && !item_.version.source().replica();
  if (lost_conflict) co_return Delivered();
  CO_TRY(const bool is_undone, co_await needs_.target.has_undone(needs_.client, item_.key, stamp_));
  co_return Delivered{is_undone ? Delivered::How::needless : Delivered::How::gap};
}

// --- Attributes ---

task<Result<Delivered>> Sender::update_original() {
  if (item_.kind != Item::Kind::changed || item_.version.delete_marker()) co_return Delivered();
  const std::string& id = item_.version.source().version();
  auto original = co_await describe(id.empty() ? "null" : id);
  if (!original && original.error().code != Errc::not_found) co_return original.error();
  if (!original || s3client::object_info(original->head).etag != gateway::objects::etag_text(item_.version))
    co_return Delivered();
  co_return co_await update(*std::move(original), item_.current);
}

task<Result<Delivered>> Sender::update(Replica replica, bool is_current) {
  const bool changed = item_.kind == Item::Kind::changed;
  for (auto& request : attribute_requests(replica.name, replica.head, item_.version, changed, needs_.clock.wall())) {
    const auto answer = co_await needs_.client.call(std::move(request));
    if (answer) continue;
    // A lock of the replica's own may forbid the change for years.
    if (s3client::error_code(answer.error()) == "AccessDenied") own_error_ = answer.error().as(Errc::invalid);
    co_return answer.error();
  }
  if (revision_ <= replica.revision) co_return Delivered();
  const auto wanted = replica_headers(item_.version, rule_, stamp_, needs_.clock.wall());
  if (wanted && has_metadata(replica.head, *wanted)) co_return Delivered();
  if (!is_current) {
    co_return own_error_.emplace(Errc::invalid, "a Swift POST has changed its metadata, and it is not current at the target");
  }
  Stamp revised = stamp_;
  revised.version += revision_;
  co_return co_await put_content(std::move(revised));
}

// --- Versions ---

task<Result<Delivered>> Sender::put_marker() {
  s3client::Request request("DELETE", name_);
  request.headers[std::string(gateway::objects::kStampHeader)] = stamp_.text();
  CO_TRY(const auto answer, co_await needs_.client.call(std::move(request)));
  co_return Delivered{Delivered::How::sent, 0, std::string(answer.header("x-amz-version-id"))};
}

task<Result<Delivered>> Sender::put_content(Stamp stamp) {
  auto headers = replica_headers(item_.version, rule_, stamp, needs_.clock.wall());
  if (!headers) co_return own_error_.emplace(headers.error());
  auto opened = co_await needs_.source.open(item_);
  if (!opened) co_return own_error_.emplace(opened.error());
  content_ = *std::move(opened);

  s3client::PutOptions options;
  options.headers = *std::move(headers);
  if (can_repeat_parts(content_->parts)) {
    options.parts = content_->parts;
  } else if (!content_->resolved && item_.version.etag_parts() == 0) {
    options.final_headers = digest_headers(item_.version);
    options.single_max = kS3PartBytesMax;
  }
  options.md5_of = [this](s3client::Range range) { return md5_of(range); };
  options.source_of = [this](s3client::Range range) { return source_of(range); };
  const auto body = [this] { return s3client::Body(source_of({0, content_->size}), content_->size); };
  auto stored = co_await needs_.client.put(name_, body(), options);
  // Some servers take no checksum beside Content-MD5.
  const auto is_checksum = [](const auto& header) { return header.first != "content-md5"; };
  if (!stored && !own_error_ && stored.error().code == Errc::invalid && std::erase_if(options.final_headers, is_checksum) != 0) {
    stored = co_await needs_.client.put(name_, body(), std::move(options));
  }
  if (!stored) co_return stored.error();
  co_return Delivered{Delivered::How::sent, content_->size, std::move(stored->version)};
}

task<Result<Bytes>> Sender::read(s3client::Range range) {
  range.length = std::min(range.length, kPieceBytes);
  auto piece = co_await content_->read(range);
  if (!piece) own_error_ = piece.error();
  co_return piece;
}

s3client::Source Sender::source_of(s3client::Range range) {
  return [this, rest = std::make_shared<s3client::Range>(range)] { return read_next(rest); };
}

task<Result<Bytes>> Sender::read_next(std::shared_ptr<s3client::Range> rest) {
  if (rest->length == 0) co_return Bytes();
  CO_TRY(Bytes piece, co_await read(*rest));
  rest->offset += piece.size();
  rest->length -= piece.size();
  co_return piece;
}

task<Result<std::string>> Sender::md5_of(s3client::Range range) {
  Digest digest(DigestKind::md5);
  while (range.length != 0) {
    CO_TRY(const Bytes piece, co_await read(range));
    digest.update(piece.view());
    range.offset += piece.size();
    range.length -= piece.size();
  }
  co_return digest.finish();
}

}  // namespace gabion::replication
