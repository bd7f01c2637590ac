// DELETE of an object, of one of its versions, or of a static large object with its segments.
#include <set>

#include "common/async.h"
#include "common/text.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/retention.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/archive.h"
#include "gateway/swift/object/large_objects.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::string_view kDeleteAction = "s3:DeleteObject";
constexpr std::size_t kDeletedSegmentsMax = 100'000;  // of one request, through all nested manifests
constexpr std::size_t kSegmentsAtOnce = 64;           // which share their commits

struct Deletion {
  bool existed = false;
  objects::Removed removed;
};

task<Outcome<>> open_for_deleting(const Service& service, objects::Call& call, objects::BucketRef container,
                                  const objects::ObjectRef& object) {
  objects::Intent intent(kDeleteAction, object.key);
  if (object.version) intent.version = *object.version;
  co_return co_await service.layer.buckets.open(call, container, intent);
}

// Unlike S3, Swift tells whether there was an object.
task<Outcome<Deletion>> remove_object(const Service& service, const objects::Call& call, objects::Removal removal) {
  const objects::ObjectRef& object = removal.object;
  const metadata::Versioning versioning = call.bucket.record.versioning();
  const bool is_current = !object.version || (*object.version == "null" && versioning == metadata::VERSIONING_NEVER);
  if (is_current && has_archive(call)) {
    CO_TRY(const bool restored, co_await archive_deletion(service, call, object.key, removal.conditions));
    if (restored) co_return Deletion{true, std::nullopt};
  }
  Deletion out;
  const bool adds_marker = is_current && versioning != metadata::VERSIONING_NEVER;
  if (adds_marker) {
    CO_TRY(const auto current, co_await service.layer.objects.find_changeable(call, kDeleteAction, object.key));
    out.existed = current.has_value();
    if (!out.existed && versioning == metadata::VERSIONING_SUSPENDED) co_return out;
  }
  const objects::RemoveOptions options;
  CO_TRY(out.removed, co_await service.layer.objects.remove(call, removal, options));
  if (adds_marker || !out.removed) co_return out;
  const WallMicros expiry = is_current ? out.removed->delete_at_us() : 0;
  out.existed = expiry == 0 || expiry > service.layer.clock().wall();
  co_return out;
}

// X-If-Delete-At: only the version with this expiry may be deleted.
task<Outcome<>> require_expiry(const Service& service, const Request& request, std::string_view text, objects::Removal& removal) {
  const auto seconds = parse_u64(text);
  if (!seconds) co_return bad_request("Bad X-If-Delete-At header value");
  objects::ReadOptions options;
  options.with_content = false;
  CO_TRY(const auto found, co_await service.layer.objects.inspect(request, kDeleteAction, removal.object, options));
  if (found.version.delete_at_us() / kMicrosPerSecond != *seconds) {
    co_return Failure(kUnmet, "X-If-Delete-At and X-Delete-At do not match");
  }
  if (!removal.object.version) removal.conditions.emplace().set_if_sequence(found.version.sequence());
  co_return Outcome<>();
}

// Deletes the segments before the manifest that names them, and keeps a manifest if one of them fails. So a retry finds the rest.
class LargeObjectDeletion {
 public:
  LargeObjectDeletion(const Service& service, Request& request) : service_(service), request_(request) {}

  task<Outcome<>> run_with_report(objects::ObjectRef object) {
    request_.report.root = "delete";
    CO_CHECK(co_await request_.begin_report(200, false));
    const auto result = co_await remove_root(std::move(object));
    request_.report.counts = {{"Number Deleted", deleted_}, {"Number Not Found", not_found_}};
    CO_CHECK(result);
    co_return co_await request_.respond_report(request_.report.status, {});
  }

  // `async=on` permits Swift to queue the segments, and expects a plain status. They are deleted before the response here too.
  task<Outcome<>> run_with_status(objects::ObjectRef object) {
    CO_CHECK(co_await remove_root(std::move(object)));
    if (first_failure_) co_return *first_failure_;
    if (deleted_ == 0) co_return Failure(s3::kNoSuchKey);
    co_return co_await request_.respond_empty(204);
  }

 private:
  task<Outcome<>> remove_root(objects::ObjectRef object) {
    const ObjectPath path(request_.target.container, object.key);
    seen_.insert(path);
    co_return co_await remove_tree(path, std::move(object.version), 0);
  }

  task<Outcome<std::vector<objects::Segment>>> segments_of(const objects::Source& source, int depth) {
    if (depth > objects::kLargeObjectDepthMax) co_return Failure(kConflict, "The manifests are nested too deeply");
    CO_TRY(const objects::OpenObject object, co_await service_.layer.objects.open(request_, source));
    // A stored manifest may have a lock, which does not protect its segments.
    if (is_link(object.version(), metadata::LINK_STATIC) &&
        objects::is_locked(object.version().lock(), service_.layer.clock().wall())) {
      co_return Failure(kForbidden, "The large object is locked, so its segments are kept");
    }
    // Clients take these for large objects too, but they have no segments of their own.
    const bool stands_alone = is_multipart(object.version()) || is_link(object.version(), metadata::LINK_SYMLINK);
    if (depth == 0 && !stands_alone && !is_link(object.version(), metadata::LINK_STATIC))
      co_return bad_request("Not an SLO manifest");
    CO_TRY(auto segments, co_await read_segments(service_, request_, object));
    // Without a report there is no heartbeat, so the work must be short.
    if (!request_.is_reporting() && std::ranges::any_of(segments, &objects::Segment::large)) {
      co_return bad_request("No segments may be large objects.");
    }
    co_return segments;
  }

  // Fails only if the whole request must end.
  task<Outcome<>> remove_tree(const ObjectPath& path, std::optional<std::string> version, int depth) {
    const objects::Source source = stored_source({request_.tenant, path.container}, objects::ObjectRef(path.object, version));
    const auto segments = co_await segments_of(source, depth);
    if (!segments) {
      count_failure(path, segments.error());
      co_return Outcome<>();
    }
    const std::size_t errors = request_.report.failures.size();
    std::vector<ObjectPath> batch;
    for (const objects::Segment& segment : *segments) {
      const ObjectPath child(segment.bucket, segment.key);
      if (child.object.empty() || !seen_.insert(child).second) continue;
      if (seen_.size() > kDeletedSegmentsMax) co_return bad_request("Too many segments to delete in one request");
      if (segment.large) {
        CO_CHECK(co_await remove_tree(child, std::nullopt, depth + 1));
        continue;
      }
      batch.push_back(child);
      if (batch.size() == kSegmentsAtOnce) CO_CHECK(co_await remove_together(std::exchange(batch, {}), std::nullopt));
    }
    CO_CHECK(co_await remove_together(std::move(batch), std::nullopt));
    if (request_.report.failures.size() != errors) co_return Outcome<>();
    co_return co_await remove_together(std::vector<ObjectPath>(1, path), std::move(version));
  }

  task<Outcome<>> remove_together(std::vector<ObjectPath> paths, std::optional<std::string> version) {
    if (!co_await request_.keep_alive()) co_return Failure(s3::kIncompleteBody);
    CO_CHECK(co_await objects::reserve_for_response(request_, hold_, request_.report.memory(), http::ResponseUse::page));
    const objects::Standby standby(request_);
    std::vector<task<Outcome<>>> removals;
    removals.reserve(paths.size());
    for (const ObjectPath& path : paths) removals.push_back(remove_one(path, version));
    const auto results = co_await gather(std::move(removals));
    for (std::size_t i = 0; i < paths.size(); ++i) {
      if (results[i]) {
        ++deleted_;
      } else {
        count_failure(paths[i], results[i].error());
      }
    }
    co_return Outcome<>();
  }

  task<Outcome<>> remove_one(const ObjectPath& path, std::optional<std::string> version) {
    objects::InnerCall step(service_.layer, request_, objects::Step("DeleteObject", "DELETE", path.container, path.object));
    objects::Removal removal;
    removal.object = objects::ObjectRef(path.object, std::move(version));
    Outcome<> result = co_await open_for_deleting(service_, step, {request_.tenant, path.container}, removal.object);
    if (result) {
      const auto deletion = co_await remove_object(service_, step, removal);
      if (!deletion) result = deletion.error();
      if (deletion && !deletion->existed) result = Failure(s3::kNoSuchKey);
    }
    co_return co_await step.finish(std::move(result));
  }

  void count_failure(const ObjectPath& path, const Failure& failure) {
    const std::string name = "/" + path.text();
    if (!is_missing(failure) && !first_failure_) first_failure_ = failure;
    if (is_missing(failure)) {
      ++not_found_;
    } else if (failure.code == &kBadRequest) {
      request_.report.add_failure(name, failure.code->status, failure.message);
    } else {
      request_.report.add_failure(name, rejection_of(failure, request_.has_token).status);
    }
  }

  const Service& service_;
  Request& request_;
  http::ResponseHold hold_{request_.exchange.response_account()};  // for the report
  std::set<ObjectPath> seen_;
  std::optional<Failure> first_failure_;
  std::uint64_t deleted_ = 0;
  std::uint64_t not_found_ = 0;
};

}  // namespace

task<Outcome<>> delete_object(const Service& service, Request& request) {
  objects::Removal removal;
  CO_TRY(removal.object, named_object(request));
  CO_CHECK(co_await open_for_deleting(service, request, request.container(), removal.object));
  if (request.target.get("multipart-manifest") == "delete") {
    LargeObjectDeletion deletion(service, request);
    if (is_true(request.target.get("async"))) co_return co_await deletion.run_with_status(std::move(removal.object));
    co_return co_await deletion.run_with_report(std::move(removal.object));
  }
  if (const std::string* expiry = request.head.find("x-if-delete-at")) {
    CO_CHECK(co_await require_expiry(service, request, *expiry, removal));
  }
  CO_TRY(const Deletion deletion, co_await remove_object(service, request, removal));
  if (deletion.removed && (removal.object.version || !deletion.removed->version_id().empty())) {
    request.set_header("X-Object-Version-Id", objects::version_text(request.version_ids, deletion.removed->version_id()));
  }
  if (!deletion.existed) co_return Failure(removal.object.version ? s3::kNoSuchVersion : s3::kNoSuchKey);
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::swift
