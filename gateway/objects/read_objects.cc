// The operations of Objects that change nothing.
#include "gateway/objects/page_memory.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/encrypted_data.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/versions.h"
#include "metadata/tiering.pb.h"

namespace gabion::gateway::objects {
namespace {

task<Outcome<>> find_requested(const Backend& backend, const Call& call, KeyActions actions, const ObjectRef& object,
                               const ReadOptions& options, metadata::Object& out) {
  CO_TRY(const VersionId version, co_await resolve_version(backend, call, call.bucket, object));
  const StatedFact named(call, "s3:versionid", version_fact(call, version));
  if (version) actions = {of_version(actions.front()), of_version(actions.back())};
  KeyActions undecided = call.state.undecided;
  if (!is_granted(call, actions.front(), object.key)) {
    CO_TRY(undecided, co_await require(backend, call, actions, object.key, version));
  }
  const With with = options.with_content ? With::manifest : With::version;
  auto found = co_await read_version(backend, call, call.bucket, object.key, version, with);
  const auto admitted = admit_to_found(backend, call, call.bucket, undecided, object.key, version, found);
  if (!admitted) {
    if (options.marker && admitted.error().code == &s3::kNoSuchKey && keeps_versions(call.bucket.record)) {
      *options.marker = co_await find_delete_marker(backend, call, object.key);
    }
    co_return admitted.error();
  }
  if (found->version.delete_marker()) {
    if (options.marker) *options.marker = found->version;
    co_return is_delete_marker(call);
  }
  if (options.hide_expired && is_expired(backend, found->version)) co_return no_such_key(object.key);
  out = *std::move(found);
  co_return Outcome<>();
}

// Policies see a listing as S3's parameters.
Outcome<> require_listing(const Backend& backend, const Call& call, std::string_view action, const std::string& prefix,
                          const std::string& delimiter) {
  if (is_granted(call, action, {})) return {};
  const StatedFact stated_prefix(call, "s3:prefix", prefix.empty() ? std::nullopt : std::optional(prefix));
  const StatedFact stated_delimiter(call, "s3:delimiter", delimiter.empty() ? std::nullopt : std::optional(delimiter));
  return require_of_bucket(backend, call, action);
}

Failure not_in_reverse() { return {s3::kNotImplemented, "A disk cannot be listed in reverse."}; }

// Without ACLs everything belongs to the bucket's owner, regardless of the writer.
template <class Entries>
void hide_writers(const Call& call, Entries& entries) {
  if (call.bucket.ownership != Ownership::bucket_owner_enforced) return;
  for (auto& entry : entries) entry.owner.clear();
}

}  // namespace

bool Objects::allows(const Call& call, std::string_view action, std::string_view key, const metadata::Version* version) const {
  if (version) return authorize_tagged(backend_, call, call.bucket, action, key, version->tags()).has_value();
  return objects::authorize(backend_, call, call.bucket, action, key).has_value();
}

bool Objects::allows_in(const Call& call, const KnownBucket& bucket, std::string_view action, std::string_view key,
                        const TagSet& tags) const {
  return authorize_tagged(backend_, call, bucket, action, key, tags).has_value();
}

bool Objects::denies_in(const Call& call, const KnownBucket& bucket, std::string_view action, std::string_view key) const {
  return is_explicitly_denied(backend_, call, bucket, action, key);
}

task<Outcome<>> Objects::authorize(const Call& call, std::string_view action, const ObjectRef& object) const {
  CO_TRY(const VersionId version, co_await resolve_version(backend_, call, call.bucket, object));
  const StatedFact named(call, "s3:versionid", version_fact(call, version));
  const KeyActions actions{version ? of_version(action) : action};
  CO_TRY(const KeyActions undecided, co_await require(backend_, call, actions, object.key, version));
  grant(call, actions.front(), object.key, undecided);
  co_return Outcome<>();
}

task<Outcome<metadata::Object>> Objects::inspect(const Call& call, std::string_view action, const ObjectRef& object,
                                                 const ReadOptions& options) const {
  metadata::Object out;
  CO_CHECK(co_await find_requested(backend_, call, {action}, object, options, out));
  co_return out;
}

task<Outcome<std::optional<metadata::Version>>> Objects::find_changeable(const Call& call, std::string_view action,
                                                                         const std::string& key, bool hide_expired) const {
  const KeyActions actions{action};
  const VersionId current;
  CO_CHECK(co_await require(backend_, call, actions, key, current));
  CO_TRY(auto found, co_await current_version(backend_, call, key));
  if (found && hide_expired && is_expired(backend_, *found)) found.reset();
  co_return found;
}

task<Outcome<>> Objects::open_into(OpenObject& out, const Call& call, const ObjectRef& object, const ReadOptions& options,
                                   std::string_view action) const {
  const KeyActions actions = action.empty() ? KeyActions{"s3:GetObject"} : KeyActions{action, "s3:GetObject"};
  CO_CHECK(co_await find_requested(backend_, call, actions, object, options, out.stored));
  call.state.object_size = out.version().size();
  if (!out.version().has_link()) co_return open_in_place(backend_, call.bucket, options, out);
  CO_TRY(out, co_await open_found(backend_, call, call.bucket, std::move(out.stored), options));
  call.state.object_size = out.version().size();
  co_return Outcome<>();
}

task<Outcome<OpenObject>> Objects::open(const Call& call, const ObjectRef& object, const ReadOptions& options) const {
  OpenObject out;
  CO_CHECK(co_await open_into(out, call, object, options));
  co_return out;
}

task<Outcome<OpenObject>> Objects::open(const Call& call, const Source& source) const {
  return open_source(backend_, call, source);
}

task<Outcome<OpenObject>> Objects::resolve(const Call& call, const KnownBucket& bucket, metadata::Object link) const {
  const ReadOptions options;
  co_return co_await open_found(backend_, call, bucket, std::move(link), options);
}

task<Outcome<std::unique_ptr<Reader>>> Objects::read(const Call& call, const OpenObject& object, ByteRange range) const {
  return open_content(backend_, call, object, range);
}

task<Outcome<std::unique_ptr<Reader>>> Objects::read_once(const Call& call, OpenObject& object, ByteRange range) const {
  if (object.joined) return open_content(backend_, call, object, range);
  return open_reader(backend_, call, object.encryption, object.stored, range);
}

// Deleted keys take time where their versions are kept. When a page of the metadata has nothing else, the next one is read.
task<Outcome<metadata::ObjectPage>> Objects::list(const Call& call, metadata::ListRequest request, bool may_break_off) const {
  CO_CHECK(require_listing(backend_, call, "s3:ListBucket", request.prefix, request.delimiter));
  if (request.limit == 0) co_return metadata::ObjectPage();
  request.bucket = call.bucket.record.id();
  if (request.reverse && is_disk(call.bucket.record)) co_return not_in_reverse();
  const TimePoint until = backend_.clock.now() + backend_.options.list_patience;
  const auto read = [&]() -> task<Outcome<metadata::ObjectPage>> {
    co_return answered(call, co_await read_listing(backend_, call, call.bucket, request));
  };
  auto page = co_await read_counted(call, request.limit, read);
  while (page && page->broken_off) {
    if (may_break_off && backend_.clock.now() >= until) break;
    (request.reverse ? request.before : request.after) = std::move(page->last);
    request.broken_off = true;
    page = co_await read_counted(call, request.limit, read);
  }
  if (page) hide_writers(call, page->objects);
  co_return page;
}

task<Outcome<metadata::VersionPage>> Objects::list_versions(const Call& call, metadata::ListVersionsRequest request) const {
  CO_CHECK(require_listing(backend_, call, "s3:ListBucketVersions", request.prefix, request.delimiter));
  if (request.limit == 0) co_return metadata::VersionPage();
  request.bucket = call.bucket.record.id();
  if (request.reverse && is_disk(call.bucket.record)) co_return not_in_reverse();
  // A caller could make up an id that is not encrypted, and find the numbers behind the others by where the page begins. So
  // unless there is such a version, the key is listed from its newest.
  const VersionId marker = request.version_marker;
  if (marker && !marker->empty() && (marker->front() & OpaqueIds::kHidden) == 0) {
    const auto named = co_await read_version(backend_, call, call.bucket, request.key_marker, marker, With::version);
    if (!named && named.error().code != Errc::not_found) co_return failure(call, named.error());
    if (!named) request.version_marker = std::string(OpaqueIds::kBytes, '\xff');
  }
  const auto read = [&]() -> task<Outcome<metadata::VersionPage>> {
    co_return answered(call, co_await read_listing(backend_, call, request));
  };
  CO_TRY(auto page, co_await read_counted(call, request.limit, read));
  hide_writers(call, page.versions);
  co_return page;
}

Encryption Objects::encryption_of(const Call& call, const metadata::Version& version) const {
  return describe_encryption(backend_, call.bucket.record.owner(), version);
}

task<Outcome<bool>> Objects::is_restored(const Call& call, const metadata::Object& object) const {
  if (object.version.manifest() == 0) co_return true;
  metadata::TierRequest request;
  request.set_manifest(object.version.manifest());
  CO_TRY(const auto page, answered(call, co_await backend_.metadata.tiering(call.context, object.group, request)));
  co_return !page.moves().empty() && page.moves(0).at_home();
}

}  // namespace gabion::gateway::objects
