// GET and HEAD of a container: its objects, the direct children of a `path`, or its versions.
#include <algorithm>

#include "gateway/objects/page_memory.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/listing.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::string_view kEmptyMd5 = "d41d8cd98f00b204e9800998ecf8427e";

void write_link_fields(ListingWriter& writer, const Request& request, const metadata::ObjectLink& link) {
  if (link.kind() == metadata::LINK_STATIC) writer.text("slo_etag", quoted_etag(link.etag()));
  if (link.kind() != metadata::LINK_SYMLINK) return;
  writer.text("symlink_path", symlink_path(request, link));
  if (link.etag().empty()) return;
  writer.text("symlink_etag", link.etag());
  writer.number("symlink_bytes", link.size());
  if (!link.large_etag().empty()) writer.text("slo_etag", quoted_etag(link.large_etag()));
}

void write_object_fields(ListingWriter& writer, const Request& request, const metadata::ListedObject& object) {
  const bool is_static_large = object.link && object.link->kind() == metadata::LINK_STATIC;
  const std::string etag = objects::etag_text(object.etag, object.etag_parts);
  writer.text("hash", etag);
  writer.number("bytes", is_static_large ? object.link->size() : object.size);
  writer.text("content_type", shown_content_type(object.content_type));
  writer.time("last_modified", std::max(object.modified, object.posted));
  if (!writer.is_json()) return;
  if (object.link) {
    write_link_fields(writer, request, *object.link);
  } else if (object.etag_parts > 0) {
    writer.text("slo_etag", quoted_etag(etag));
  }
}

void write_listed(ListingWriter& writer, const Request& request, const metadata::ListedObject& object) {
  if (!writer.begin_entry(object.key)) return;
  write_object_fields(writer, request, object);
  writer.end_entry();
}

void write_listed(ListingWriter& writer, const Request& request, const metadata::ListedVersion& version) {
  writer.begin_entry(version.key);
  if (version.delete_marker) {
    writer.text("hash", kEmptyMd5);
    writer.number("bytes", 0);
    writer.text("content_type", kDeleteMarkerType);
    writer.time("last_modified", version.modified);
  } else {
    write_object_fields(writer, request, version);
  }
  writer.text("version_id", objects::version_text(request.version_ids, version.version_id));
  writer.flag("is_latest", version.current);
  writer.end_entry();
}

template <class Listed>
void write_merged(ListingWriter& writer, const Request& request, const std::vector<Listed>& entries,
                  const std::vector<std::string>& subdirs, bool reverse) {
  writer.reserve(entries.size() + subdirs.size());
  auto subdir = subdirs.begin();
  for (const Listed& entry : entries) {
    for (; subdir != subdirs.end() && (*subdir < entry.key) != reverse; ++subdir) writer.subdir(*subdir);
    write_listed(writer, request, entry);
  }
  for (; subdir != subdirs.end(); ++subdir) writer.subdir(*subdir);
}

constexpr std::size_t kPathSubdirsMax = 20'000;  // each costs a read

// A `path` listing has no subdirs. It shows the object "dir/" in place of one, if that object exists.
task<Outcome<>> replace_subdirs(const Service& service, const Request& request, const ListingQuery& query,
                                metadata::ObjectPage& page) {
  for (std::string& subdir : std::exchange(page.common_prefixes, {})) {
    metadata::ListRequest first;
    first.prefix = subdir;
    first.limit = 1;
    first.attributes = true;
    CO_TRY(metadata::ObjectPage found, co_await service.layer.objects.list(request, std::move(first), false));
    if (found.objects.empty() || found.objects.front().key != subdir || subdir <= query.after) continue;
    page.objects.push_back(std::move(found.objects.front()));
  }
  std::erase_if(page.objects, [&](const metadata::ListedObject& object) { return object.key == query.prefix; });
  std::ranges::sort(page.objects, {}, &metadata::ListedObject::key);
  if (query.reverse) std::ranges::reverse(page.objects);
  co_return Outcome<>();
}

task<Outcome<>> write_objects(const Service& service, const Request& request, const ListingQuery& query, ListingWriter& writer) {
  metadata::ListRequest list;
  list.prefix = query.prefix;
  list.delimiter = query.delimiter;
  list.after = query.after;
  list.before = query.before;
  list.reverse = query.reverse;
  list.exact_after = true;
  list.attributes = query.type != kPlainType;
  std::size_t subdirs = 0;
  // Clients take a short page for the last one.
  while (writer.entries() < query.limit) {
    list.limit = query.limit - writer.entries();
    CO_TRY(metadata::ObjectPage page, co_await service.layer.objects.list(request, list, false));
    if (request.target.find("path")) {
      subdirs += page.common_prefixes.size();
      if (subdirs > kPathSubdirsMax) {
        co_return bad_request(
            fmt::format("A path listing passes {} subdirectories at most; use prefix and delimiter", kPathSubdirsMax));
      }
      CO_CHECK(co_await replace_subdirs(service, request, query, page));
    }
    write_merged(writer, request, page.objects, page.common_prefixes, query.reverse);
    CO_CHECK(objects::count_kept_pages(request, writer.bytes()));
    if (!page.truncated) break;
    (query.reverse ? list.before : list.after) = std::move(page.last);
  }
  co_return Outcome<>();
}

task<Outcome<>> write_versions(const Service& service, const Request& request, const ListingQuery& query, ListingWriter& writer) {
  metadata::ListVersionsRequest list;
  list.prefix = query.prefix;
  list.delimiter = query.delimiter;
  list.key_marker = query.reverse ? query.before : query.after;
  if (!query.reverse) list.before = query.before;
  list.reverse = query.reverse;
  list.attributes = true;
  if (const std::string* marker = request.target.find("version_marker")) {
    if (list.key_marker.empty()) co_return bad_request("version_marker param requires marker");
    list.version_marker = objects::parse_version_text(request.version_ids, *marker);
    if (!list.version_marker) co_return bad_request("invalid version_marker param");
  }
  while (writer.entries() < query.limit) {
    list.limit = query.limit - writer.entries();
    CO_TRY(metadata::VersionPage page, co_await service.layer.objects.list_versions(request, list));
    if (query.reverse && !query.after.empty()) {
      // The metadata has no lower bound for versions in reverse.
      const auto is_past = [&](const std::string& name) { return name <= query.after; };
      const auto removed =
          std::erase_if(page.versions, [&](const metadata::ListedVersion& version) { return is_past(version.key); });
      if (removed + std::erase_if(page.common_prefixes, is_past) > 0) page.truncated = false;
    }
    write_merged(writer, request, page.versions, page.common_prefixes, query.reverse);
    CO_CHECK(objects::count_kept_pages(request, writer.bytes()));
    if (!page.truncated) break;
    list.key_marker = std::move(page.next_key_marker);
    list.version_marker = std::move(page.next_version_marker);
  }
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> get_container(const Service& service, Request& request) {
  const bool lists = request.head.method == "GET";
  const bool versions = lists && request.target.find("versions");
  if (const std::string* path = request.target.find("path"); path && !versions) {
    // As parameters, so that policies see the prefix that is listed. The first of a name counts.
    std::string prefix = path->empty() ? *path : path->substr(0, path->find_last_not_of('/') + 1) + "/";
    request.target.query.insert(request.target.query.begin(), {{"prefix", std::move(prefix)}, {"delimiter", "/"}});
  }
  const objects::BucketRef container = request.container();
  const objects::Intent intent(versions ? "s3:ListBucketVersions" : "s3:ListBucket");
  CO_CHECK(co_await service.layer.buckets.open(request, container, intent));
  CO_TRY(const ListingQuery query, read_listing_query(request, versions));
  ListingWriter writer(query.type, "container", container.name);
  if (lists) CO_CHECK(co_await (versions ? write_versions : write_objects)(service, request, query, writer));
  const std::vector<metadata::Bucket> records{request.bucket.record};
  CO_TRY(const auto sizes, co_await service.layer.buckets.sizes(request, records));
  CO_CHECK(co_await set_container_headers(service, request));
  request.set_header("X-Container-Object-Count", std::to_string(sizes.front().objects));
  request.set_header("X-Container-Bytes-Used", std::to_string(sizes.front().bytes));
  co_return co_await writer.respond(request);
}

}  // namespace gabion::gateway::swift
