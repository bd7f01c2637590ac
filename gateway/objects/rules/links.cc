#include "gateway/objects/rules/links.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/rules/bound_conditions.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/encrypted_data.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kSegmentsPerPage = 10'000;
constexpr std::size_t kDigestBytes = 16;
// One read may parse this much of nested segment lists, and as much again as it has returned. Otherwise one-byte ranges of large
// lists would cost gigabytes of parsing for a short response.
constexpr std::uint64_t kNestedListBytesMax = 4 * kSegmentListBytesMax;

With needed(const ReadOptions& options) { return options.with_content ? With::manifest : With::version; }

// An authorized version, and its bucket.
struct Located {
  Located() = default;
  KnownBucket bucket;
  metadata::Object object;
};

// A caller of another tenant gets AccessDenied whether or not the bucket exists. `bucket` is reused if it is the one named.
task<Outcome<KeyActions>> admit_elsewhere(const Backend& backend, const Call& call, const BucketRef& ref, KeyActions actions,
                                          std::string_view key, const VersionId& version, KnownBucket& bucket) {
  Outcome<KeyActions> allowed;
  if (bucket.record.id() == 0 || bucket.record.owner() != ref.tenant || bucket.name() != ref.name) {
    bucket = KnownBucket();
    const auto found = co_await find_bucket(backend, call, ref, bucket);
    if (!found) allowed = found.error();
  }
  if (allowed) allowed = co_await admit_to_key(backend, call, bucket, actions, key, version);
  if (is_own(call, bucket.record)) co_return allowed;
  co_return co_await screen_stranger(backend, call, bucket, actions, key, version, allowed);
}

task<Outcome<>> locate(const Backend& backend, const Call& call, const BucketRef& ref, const ObjectRef& object,
                       const ReadOptions& options, Located& out) {
  VersionId version = object.version ? parse_version_text(call.version_ids, *object.version) : std::nullopt;
  const StatedFact named(call, "s3:versionid", object.version);
  const KeyActions actions{object.version ? "s3:GetObjectVersion" : "s3:GetObject"};
  CO_TRY(KeyActions undecided, co_await admit_elsewhere(backend, call, ref, actions, object.key, version, out.bucket));
  std::optional<StatedFact> own_name;
  if (object.version && !version) {
    CO_TRY(version, co_await resolve_version(backend, call, out.bucket, object));
    own_name.emplace(call, "s3:versionid", version_fact(call, version));
    CO_TRY(undecided, co_await admit_elsewhere(backend, call, ref, actions, object.key, version, out.bucket));
  }
  CO_TRY(out.object, co_await look_up(backend, call, out.bucket, undecided, object.key, version, needed(options)));
  if (out.object.version.delete_marker()) {
    co_return Failure(s3::kInvalidRequest,
                      "The source of a copy request may not specifically refer to a delete marker by version id.");
  }
  if (options.hide_expired && is_expired(backend, out.object.version)) co_return no_such_key(object.key);
  co_return call.check_source(out.bucket.record, object.key, out.object.version);
}

// "CONTAINER/REST"
std::pair<std::string, std::string> split_target(const std::string& target) {
  const std::size_t slash = target.find('/');
  if (slash == std::string::npos) return {target, ""};
  return {target.substr(0, slash), target.substr(slash + 1)};
}

bool is_symlink(const metadata::Version& version) { return version.link().kind() == metadata::LINK_SYMLINK; }

// Replaces `at`, a symlink, by its final target.
task<Outcome<>> follow_symlinks(const Backend& backend, const Call& call, const ReadOptions& options, Located& at,
                                OpenObject& out) {
  out.symlink = at.object.version;
  ReadOptions of_target = options;
  for (int depth = 0; is_symlink(at.object.version); ++depth) {
    if (depth == kSymlinkDepthMax) {
      co_return Failure(kBrokenLink, fmt::format("Too many levels of symbolic links, maximum allowed is {}", kSymlinkDepthMax));
    }
    const metadata::ObjectLink link = at.object.version.link();
    auto [name, key] = split_target(link.target());
    const BucketRef ref(link.account().empty() ? at.bucket.record.owner() : link.account(), std::move(name));
    const ObjectRef target(std::move(key));
    out.location = ref.tenant + "/" + link.target();
    // Another account's expired objects are always hidden.
    if (ref.tenant != at.bucket.record.owner()) of_target.hide_expired = true;
    auto found = co_await locate(backend, call, ref, target, of_target, at);
    if (!found && found.error().code->status == 404) found = no_such_key(target.key);
    if (!found) co_return std::move(found).error().with("Location", out.location);
    // A static link to another static link repeats that link's ETag.
    const metadata::Version& next = at.object.version;
    const std::string actual = is_symlink(next) && !next.link().etag().empty() ? next.link().etag() : etag_text(next);
    if (link.etag().empty() || link.etag() == actual) continue;
    co_return Failure(kBrokenLink, fmt::format("The target's ETag is {}, but the symlink requires {}.", actual, link.etag()))
        .with("Location", out.location);
  }
  co_return Outcome<>();
}

task<Outcome<>> read_segment_list(const Backend& backend, const Call& call, OpenObject& object) {
  const metadata::Version& version = object.version();
  if (version.size() > kSegmentListBytesMax) co_return Failure(kBrokenLink, "The segment list is too large.");
  const ByteRange whole(0, version.size());
  CO_TRY(const auto reader, co_await open_reader(backend, call, object.encryption, object.stored, whole));
  std::string text;
  while (true) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) break;
    text.append(piece.text());
  }
  CO_TRY(object.segments, parse_segments(text));
  std::uint64_t size = 0;
  bool overflows = false;
  for (const Segment& segment : object.segments) overflows |= __builtin_add_overflow(size, segment.length(), &size);
  if (overflows || size != version.link().size())
    co_return Failure(kBrokenLink, "The segments do not add up to the object's size.");
  co_return Outcome<>();
}

Segment segment_of(const std::string& bucket, metadata::ListedObject& listed) {
  Segment out;
  out.bucket = bucket;
  out.key = std::move(listed.key);
  out.size = listed.size;
  out.etag = etag_text(listed.etag, listed.etag_parts);
  const metadata::ObjectLink* const link = listed.link.get();
  if (link == nullptr || link->etag().empty()) return out;
  out.large = link->kind() == metadata::LINK_STATIC || !link->large_etag().empty();
  out.size = link->size();
  out.etag = link->large_etag().empty() ? link->etag() : link->large_etag();
  return out;
}

task<Outcome<>> list_segments(const Backend& backend, const Call& call, OpenObject& object) {
  auto [name, prefix] = split_target(object.version().link().target());
  const BucketRef ref(object.owner, name);
  KnownBucket bucket;
  const VersionId current;
  // Policies see this listing, not the parameters of the request.
  const StatedFact stated(call, "s3:prefix", prefix), recursive(call, "s3:delimiter", {}), unlimited(call, "s3:max-keys", {});
  const auto allowed = co_await admit_elsewhere(backend, call, ref, {"s3:ListBucket"}, {}, current, bucket);
  CO_CHECK(allowed);
  metadata::ListRequest request;
  request.bucket = bucket.record.id();
  request.prefix = prefix;
  request.limit = kSegmentsPerPage;
  std::size_t name_bytes = 0;
  while (true) {
    CO_TRY(auto page, answered(call, co_await read_listing(backend, call, bucket, request)));
    for (metadata::ListedObject& listed : page.objects) {
      name_bytes += name.size() + listed.key.size();
      object.segments.push_back(segment_of(name, listed));
    }
    if (object.segments.size() > kDynamicSegmentsMax || name_bytes > kSegmentListBytesMax) {
      co_return Failure(kBrokenLink, fmt::format("A dynamic large object has at most {} segments, with {} of names.",
                                                 kDynamicSegmentsMax, format_size(kSegmentListBytesMax)));
    }
    if (!page.truncated) co_return Outcome<>();
    request.after = std::move(page.last);
    request.broken_off = page.broken_off;
  }
}

task<Outcome<>> join_segments(const Backend& backend, const Call& call, bool with_content, OpenObject& object) {
  metadata::Version& version = object.stored.version;
  std::uint64_t size = version.link().size();
  std::string etag = version.link().etag();
  if (version.link().kind() == metadata::LINK_DYNAMIC) {
    CO_CHECK(co_await list_segments(backend, call, object));
    size = 0;
    for (const Segment& segment : object.segments) {
      if (__builtin_add_overflow(size, segment.size, &size)) co_return Failure(kBrokenLink, "The object is too large.");
    }
    etag = etag_of_segments(object.segments);
  } else if (with_content) {
    CO_CHECK(co_await read_segment_list(backend, call, object));
  }
  auto digest = hex_decode(etag);
  if (!digest || digest->size() != kDigestBytes) co_return Failure(kBrokenLink, "The object's ETag is damaged.");
  object.joined = true;
  object.own_etag = version.etag();
  object.stored.manifest.Clear();
  version.set_size(size);
  version.set_etag(*std::move(digest));
  version.set_etag_parts(1);
  version.clear_checksum();
  co_return Outcome<>();
}

// Opens one segment at a time, and checks that it still is what the list says.
class SegmentReader final : public Reader {
 public:
  SegmentReader(const Backend& backend, const Call& call, const OpenObject& object, ByteRange range, SegmentReader* outer)
      : backend_(backend),
        call_(call),
        object_(object),
        skip_(range.offset),
        left_(range.length),
        depth_(outer ? outer->depth_ + 1 : 1),
        list_budget_(outer ? outer->list_budget_ : own_budget_) {}

  task<Outcome<Bytes>> next() override {
    while (true) {
      if (reader_) {
        CO_TRY(Bytes piece, co_await reader_->next());
        if (depth_ == 1) list_budget_ += piece.size();
        if (!piece.empty()) co_return piece;
        reader_.reset();
      }
      if (left_ == 0) co_return Bytes();
      GABION_CHECK(index_ < object_.segments.size(), "the range lies inside the object");
      const Segment& segment = object_.segments[index_++];
      if (skip_ >= segment.length()) {
        skip_ -= segment.length();
        continue;
      }
      const ByteRange range(skip_ + (segment.range ? segment.range->offset : 0), std::min(left_, segment.length() - skip_));
      skip_ = 0;
      left_ -= range.length;
      if (segment.key.empty()) co_return Bytes::copy_of(std::string_view(segment.data).substr(range.offset, range.length));
      CO_CHECK(co_await open_segment(segment, range));
    }
  }

 private:
  task<Outcome<>> open_segment(const Segment& segment, ByteRange range) {
    if (segment.large && depth_ == kLargeObjectDepthMax) {
      co_return Failure(kBrokenLink, fmt::format("Large objects may be nested {} levels deep at most.", kLargeObjectDepthMax));
    }
    ReadOptions options;
    options.join_segments = segment.large;
    const BucketRef ref(object_.owner, segment.bucket);
    const ObjectRef name(segment.key);
    const auto found = co_await locate(backend_, call_, ref, name, options, at_);
    if (!found && found.error().code->status == 404) co_return broken(segment, "is missing");
    CO_CHECK(found);
    const std::uint64_t list_bytes = segment.large ? at_.object.version.size() : 0;
    if (list_bytes > list_budget_) co_return broken(segment, "has a segment list that is too large for so little content");
    list_budget_ -= list_bytes;
    CO_TRY(open_, co_await open_found(backend_, call_, at_.bucket, std::move(at_.object), options));
    if (open_.version().size() != segment.size || content_etag(open_) != segment.etag) co_return broken(segment, "has changed");
    if (open_.joined) {
      reader_ = std::make_unique<SegmentReader>(backend_, call_, open_, range, this);
      co_return Outcome<>();
    }
    CO_TRY(reader_, co_await open_reader(backend_, call_, open_.encryption, open_.stored, range));
    co_return Outcome<>();
  }

  static Failure broken(const Segment& segment, std::string_view how) {
    return {kBrokenLink, fmt::format("The segment /{}/{} {}.", segment.bucket, segment.key, how)};
  }

  const Backend& backend_;
  const Call& call_;
  const OpenObject& object_;
  std::uint64_t skip_, left_;
  const int depth_;
  std::uint64_t own_budget_ = kNestedListBytesMax;
  std::uint64_t& list_budget_;  // that of the outermost reader
  std::size_t index_ = 0;
  Located at_;  // keeps the bucket of the last segment
  OpenObject open_;
  std::unique_ptr<Reader> reader_;  // of open_
};

}  // namespace

Outcome<> open_in_place(const Backend& backend, const KnownBucket& bucket, const ReadOptions& options, OpenObject& object) {
  object.owner = bucket.record.owner();
  object.bucket = bucket.record.id();
  object.versioned = keeps_versions(bucket.record);
  if (object.version().encryption().empty() && !options.customer_key) return {};
  TRY(object.encryption, encryption_to_read(backend, object.owner, object.version(), options.customer_key));
  return {};
}

task<Outcome<>> authorize_link(const Backend& backend, const Call& call, const metadata::ObjectLink& link) {
  const metadata::Bucket& holder = call.bucket.record;
  if (link.kind() == metadata::LINK_STATIC || (is_own(call, holder) && is_unlimited(call))) co_return Outcome<>();
  const auto [name, key] = split_target(link.target());
  const BucketRef ref(link.account().empty() ? holder.owner() : link.account(), name);
  KnownBucket target;
  const auto found = co_await find_bucket(backend, call, ref, target);
  if (!found && found.error().code->status >= 500) co_return found;
  if (!found) {  // the container may be created later: the caller's policies for its name decide
    target.record.set_name(name);
    target.record.set_owner(ref.tenant);
  }
  if (link.kind() == metadata::LINK_DYNAMIC) {
    // A client that may only write uploads its segments to such a container.
    const std::string own(name_in_tenant(holder.name()));
    const bool holds_segments = name == own + "_segments" || name == own + "+segments";
    if (holds_segments && authorize_below(backend, call, target, "s3:PutObject", key)) co_return Outcome<>();
    co_return authorize_below(backend, call, target, "s3:GetObject", key);
  }
  if (found) {
    const KeyActions actions{"s3:GetObject"};
    const VersionId current;
    CO_TRY(const KeyActions undecided, co_await admit_to_key(backend, call, target, actions, key, current));
    if (undecided.front().empty()) co_return Outcome<>();
  }
  co_return authorize(backend, call, target, "s3:GetObject", key);
}

bool is_expired(const Backend& backend, const metadata::Version& version) {
  return version.delete_at_us() != 0 && version.delete_at_us() <= backend.clock.wall();
}

std::string content_etag(const OpenObject& object) {
  return etag_text(object.version().etag(), object.joined ? 0 : object.version().etag_parts());
}

task<Outcome<OpenObject>> open_found(const Backend& backend, const Call& call, const KnownBucket& bucket, metadata::Object found,
                                     const ReadOptions& options) {
  OpenObject out;
  if (options.follow_symlinks && is_symlink(found.version)) {
    const auto at = std::make_unique<Located>();
    at->bucket = bucket;
    at->object = std::move(found);
    CO_CHECK(co_await follow_symlinks(backend, call, options, *at, out));
    out.stored = std::move(at->object);
    CO_CHECK(open_in_place(backend, at->bucket, options, out));
  } else {
    out.stored = std::move(found);
    CO_CHECK(open_in_place(backend, bucket, options, out));
  }
  if (options.join_segments && out.version().has_link() && !is_symlink(out.version())) {
    CO_CHECK(co_await join_segments(backend, call, options.with_content, out));
  }
  co_return out;
}

task<Outcome<OpenObject>> open_source(const Backend& backend, const Call& call, const Source& source, KnownBucket* bucket) {
  const ClusterWait wait(backend, call);
  Located at;
  const auto located = co_await locate(backend, call, source.bucket, source.object, source.options, at);
  if (bucket && (located || located.error().code->status == 404)) *bucket = at.bucket;
  CO_CHECK(located);
  co_return co_await open_found(backend, call, at.bucket, std::move(at.object), source.options);
}

task<Outcome<std::unique_ptr<Reader>>> open_content(const Backend& backend, const Call& call, const OpenObject& object,
                                                    ByteRange range) {
  if (object.joined) co_return std::unique_ptr<Reader>(std::make_unique<SegmentReader>(backend, call, object, range, nullptr));
  metadata::Object copy = object.stored;
  co_return co_await open_reader(backend, call, object.encryption, copy, range);
}

task<Outcome<metadata::Preconditions>> stored_conditions(const Backend& backend, const Call& call, std::string_view key,
                                                         metadata::Preconditions conditions) {
  const bool has_etags = !conditions.if_match().empty() || !conditions.if_none_match().empty();
  if (!has_etags && !conditions.has_if_unmodified_since()) co_return conditions;
  CO_TRY(const auto current, co_await current_version(backend, call, key));
  CO_CHECK(decide_write_date(call, current ? &*current : nullptr, conditions));
  if (!current || !current->has_link()) co_return conditions;
  metadata::Object link;
  link.version = *current;
  ReadOptions options;
  options.with_content = false;
  const auto content = co_await open_found(backend, call, call.bucket, std::move(link), options);
  if (!content && content.error().code->status >= 500) co_return content.error();
  if (!content) co_return conditions;
  for (auto* etags : {conditions.mutable_if_match(), conditions.mutable_if_none_match()}) {
    std::ranges::replace(*etags, etag_text(content->version()), etag_text(*current));
  }
  // Most links have the same own bytes: none.
  if (!conditions.has_if_sequence()) {
    conditions.set_if_sequence(current->sequence());
    call.state.compares_sequence = true;
  }
  co_return conditions;
}

}  // namespace gabion::gateway::objects
