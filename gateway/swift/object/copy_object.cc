// COPY of an object, and PUT with X-Copy-From.
#include <fmt/format.h>

#include "common/text.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/archive.h"
#include "gateway/swift/object/large_objects.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/object/selection.h"
#include "gateway/swift/object/writing.h"
#include "gateway/swift/routes.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {
namespace {

class ObjectCopy {
 public:
  ObjectCopy(const Service& service, Request& request) : service_(service), request_(request) {}

  task<Outcome<>> run() {
    CO_CHECK(locate());
    if (const auto opened = co_await open_for_writing(service_, request_, options_.write); !opened) {
      // Swift reads the source first, so its failure is the one to report.
      const bool is_refused = is_missing(opened.error()) || opened.error().code == &s3::kAccessDenied;
      source_.options.with_content = source_.options.join_segments = false;
      if (is_refused) CO_CHECK(co_await service_.layer.objects.open(request_, source_));
      co_return opened;
    }
    CO_CHECK(co_await expect_no_body(request_, "Copy requests require a zero byte body"));
    if (request_.target.get("multipart-manifest") == "put") {
      co_return Failure(kNotAllowed, "Multipart Manifest PUTs cannot be COPY requests");
    }
    if (request_.head.find("x-symlink-target")) co_return bad_request("X-Symlink-Target cannot be combined with a copy");
    const bool archives = has_archive(request_) && !options_.write.conditions;
    if (archives || !source_.options.join_segments) {
      // Nothing is archived for a source that cannot be read.
      CO_TRY(const objects::OpenObject source, co_await service_.layer.objects.open(request_, source_));
      if (!source.joined && is_link(source.version(), metadata::LINK_STATIC)) co_return co_await copy_manifest(source);
    }
    request_.report.root = "copy";
    if (is_true(request_.target.get("heartbeat"))) CO_CHECK(co_await request_.begin_report(202, true));
    if (archives) CO_CHECK(co_await archive_replaced(service_, request_, request_.target.object, options_.write.conditions));
    options_.describe = [this](const objects::OpenObject& source) { return describe(source); };
    if (request_.head.find("range") || request_.target.find("part-number")) {
      options_.select = [this](const objects::OpenObject& source) { return select(source); };
    }
    const std::string& key = request_.target.object;
    CO_TRY(const objects::Stored stored, co_await service_.layer.objects.copy(request_, source_, key, options_));
    set_copy_headers(stored.version);
    co_return co_await respond_created(request_, stored.version);
  }

 private:
  // Makes the destination the request's target.
  Outcome<> locate() {
    Target& target = request_.target;
    TRY(source_.object, named_object(request_));
    if (request_.head.method == "COPY") {
      if (request_.head.get("destination").empty()) return Failure(kUnmet, "Destination header required");
      TRY(std::string account, read_account_header(request_, "Destination-Account"));
      TRY(ObjectPath destination, read_path_header(request_, "Destination"));
      source_account_ = std::exchange(target.account, std::move(account));
      source_path_.container = std::exchange(target.container, std::move(destination.container));
      source_path_.object = std::exchange(target.object, std::move(destination.object));
      TRY(request_.tenant, tenant_of(service_, target.account));
    } else {
      TRY(source_account_, read_account_header(request_, "X-Copy-From-Account"));
      TRY(source_path_, read_path_header(request_, "X-Copy-From"));
    }
    request_.copy_source = fmt::format("/{}/{}", source_account_, source_path_.text());
    TRY(source_.bucket.tenant, tenant_of(service_, source_account_));
    source_.bucket.name = source_path_.container;
    source_.object.key = source_path_.object;
    source_.options = read_options(request_, source_.object);
    return {};
  }

  Outcome<metadata::Version> describe(const objects::OpenObject& source) {
    metadata::Version attributes = source.version();
    source_modified_ = object_modified(attributes);
    if (source.versioned && !source.symlink)
      source_version_ = objects::version_text(request_.version_ids, attributes.version_id());
    // A PUT's If-None-Match is about the destination.
    const Condition condition = check_conditions(request_.head, objects::content_etag(source), source_modified_);
    if (condition == Condition::failed || (condition == Condition::not_modified && !options_.write.conditions)) {
      return Failure(kUnmet, "A condition on the source of the copy does not hold");
    }
    if (is_true(request_.head.get("x-fresh-metadata"))) {
      clear_object_headers(attributes);
      if (source.version().has_link()) *attributes.mutable_link() = source.version().link();
    }
    if (source.joined) attributes.clear_link();
    if (attributes.delete_at_us() <= service_.layer.clock().wall()) attributes.clear_delete_at_us();
    TRY_OK(read_object_headers(service_, request_, attributes));
    if (is_link(attributes, metadata::LINK_SYMLINK) && request_.head.find("x-symlink-target-account")) {
      TRY(const std::string account, read_account_header(request_, "X-Symlink-Target-Account"));
      TRY(*attributes.mutable_link()->mutable_account(), tenant_of(service_, account));
    }
    return attributes;
  }

  Outcome<std::optional<objects::ByteRange>> select(const objects::OpenObject& source) const {
    TRY(const Selection selection, select_bytes(request_, source, objects::content_etag(source)));
    if (selection.unsatisfiable) return *selection.unsatisfiable;
    if (selection.ranges.size() > 1) return bad_request("A copy takes at most one range");
    return selection.ranges.empty() ? std::nullopt : std::optional(selection.ranges.front());
  }

  // The segments are checked again, because their names now refer to the destination's account.
  task<Outcome<>> copy_manifest(const objects::OpenObject& source) {
    CO_TRY(const auto segments, co_await read_segments(service_, request_, source));
    CO_TRY(options_.write.attributes, describe(source));
    options_.write.attributes.clear_tags();
    set_copy_headers(options_.write.attributes);
    const std::string manifest = format_manifest(segments);
    co_return co_await store_manifest(service_, request_, manifest, options_.write);
  }

  void set_copy_headers(const metadata::Version& copy) {
    request_.set_header("X-Copied-From", quote(source_path_.text()));
    request_.set_header("X-Copied-From-Account", quote(source_account_));
    request_.set_header("X-Copied-From-Last-Modified", http_date(whole_second(source_modified_)));
    if (!source_version_.empty()) request_.set_header("X-Copied-From-Version-Id", source_version_);
    set_metadata_headers(request_, MetadataOf::object, copy.user_metadata());
  }

  const Service& service_;
  Request& request_;
  std::string source_account_;
  ObjectPath source_path_;
  objects::Source source_;
  objects::CopyOptions options_;
  WallMicros source_modified_ = 0;
  std::string source_version_;
};

}  // namespace

task<Outcome<>> copy_object(const Service& service, Request& request) {
  ObjectCopy copy(service, request);
  co_return co_await copy.run();
}

}  // namespace gabion::gateway::swift
