#include "gateway/swift/object/writing.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/archive.h"
#include "gateway/swift/object/object_headers.h"

namespace gabion::gateway::swift {
namespace {

// A static link to a static link takes over its description of the final target.
task<Outcome<>> pin_symlink(const Service& service, Request& request, const ObjectPath& path, metadata::Version& attributes) {
  metadata::ObjectLink& link = *attributes.mutable_link();
  objects::Source source;
  source.bucket = objects::BucketRef(link.account().empty() ? request.tenant : link.account(), path.container);
  source.object.key = path.object;
  source.options.with_content = source.options.follow_symlinks = source.options.join_segments = false;
  source.options.hide_expired = true;
  const auto target = co_await service.layer.objects.open(request, source);
  if (!target && !is_missing(target.error())) co_return target.error();
  if (!target) {
    request.set_header("Content-Location", symlink_path(request, link));
    co_return Failure(kConflict, "X-Symlink-Target does not exist");
  }
  const metadata::Version& version = target->version();
  const bool is_pinned = is_link(version, metadata::LINK_SYMLINK) && !version.link().etag().empty();
  const bool is_large = is_link(version, metadata::LINK_STATIC);
  const std::string etag = is_pinned ? version.link().etag() : objects::etag_text(version);
  if (etag != link.etag()) {
    request.set_header("Content-Location", symlink_path(request, link));
    co_return Failure(kConflict,
                      fmt::format("Object Etag '{}' does not match X-Symlink-Target-Etag header '{}'", etag, link.etag()));
  }
  link.set_size(is_pinned || is_large ? version.link().size() : version.size());
  link.set_large_etag(is_large ? version.link().etag() : version.link().large_etag());
  if (attributes.content_type().empty()) attributes.set_content_type(version.content_type());
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> open_for_writing(const Service& service, Request& request, objects::WriteOptions& options) {
  if (objects::climbs_out(request.target.object)) {
    co_return bad_request("The '..' segments of an object name must not lead out of its container");
  }
  if (const std::string* none_match = request.head.find("if-none-match"); none_match && request.head.method == "PUT") {
    if (*none_match != "*") co_return bad_request("If-None-Match only supports *");
    options.conditions.emplace().set_if_none_match_any(true);
  }
  const objects::BucketRef container = request.container();
  objects::Intent intent("s3:PutObject", request.target.object);
  intent.write = &options;
  co_return co_await service.layer.buckets.open(request, container, intent);
}

task<Outcome<objects::Stored>> store_object(const Service& service, const Request& request, objects::Body& body,
                                            const objects::WriteOptions& options) {
  const std::string& key = request.target.object;
  if (!has_archive(request) || options.conditions) co_return co_await service.layer.objects.put(request, key, body, options);
  objects::WriteOptions pinned = options;
  CO_CHECK(co_await archive_replaced(service, request, key, pinned.conditions));
  co_return co_await service.layer.objects.put(request, key, body, pinned);
}

task<Outcome<>> respond_created(Request& request, const metadata::Version& version) {
  const std::string etag =
      is_link(version, metadata::LINK_STATIC) ? quoted_etag(version.link().etag()) : objects::etag_text(version);
  const std::string modified = http_date(whole_second(version.modified_us()));
  const std::string id = version.version_id().empty() ? "" : objects::version_text(request.version_ids, version.version_id());
  if (request.is_reporting()) {
    request.report.details = {{"Etag", etag}, {"Last Modified", modified}};
    if (!id.empty()) request.report.details.emplace_back("X-Object-Version-Id", id);
    return request.respond_report(201, {});
  }
  request.exchange.set_header("ETag", etag);
  request.exchange.set_header("Last-Modified", modified);
  request.exchange.set_header("X-Timestamp", timestamp_text(version.modified_us()));
  if (!id.empty()) request.exchange.set_header("X-Object-Version-Id", id);
  return request.respond_empty(201);
}

task<Outcome<>> read_symlink(const Service& service, Request& request, metadata::Version& attributes) {
  if (attributes.has_link()) co_return bad_request("A symlink cannot also be a large object");
  if (decode_leniently(request.head.get("x-symlink-target")).starts_with('/')) {
    co_return Failure(kUnmet, "X-Symlink-Target header must be of the form <container name>/<object name>");
  }
  CO_TRY(const ObjectPath path, read_path_header(request, "X-Symlink-Target"));
  CO_TRY(const std::string account, read_account_header(request, "X-Symlink-Target-Account"));
  CO_TRY(const std::string tenant, tenant_of(service, account));
  if (tenant == request.tenant && path == ObjectPath(request.target.container, request.target.object)) {
    co_return bad_request("Symlink cannot target itself");
  }
  metadata::ObjectLink& link = *attributes.mutable_link();
  link.set_kind(metadata::LINK_SYMLINK);
  link.set_target(path.text());
  if (request.head.find("x-symlink-target-account")) link.set_account(tenant);
  link.set_etag(std::string(bare_etag(request.head.get("x-symlink-target-etag"))));
  if (link.etag().find_first_of(";\"\\") != std::string::npos) co_return bad_request("Bad X-Symlink-Target-Etag format");
  if (!link.etag().empty()) co_return co_await pin_symlink(service, request, path, attributes);
  if (attributes.content_type().empty()) attributes.set_content_type("application/symlink");
  co_return Outcome<>();
}

Outcome<ObjectPath> read_path_header(const Request& request, std::string_view name) {
  auto path = parse_object_path(decode_leniently(request.head.get(to_lower(name))));
  if (!path) return Failure(kUnmet, fmt::format("{} header must be of the form <container name>/<object name>", name));
  return *std::move(path);
}

Outcome<std::string> read_account_header(const Request& request, std::string_view name) {
  const std::string* text = request.head.find(to_lower(name));
  if (!text) return request.target.account;
  std::string account = decode_leniently(*text);
  // The same rules as for containers.
  if (!is_container_name(account)) return Failure(kUnmet, fmt::format("{} must be an account name, without slashes", name));
  return account;
}

}  // namespace gabion::gateway::swift
