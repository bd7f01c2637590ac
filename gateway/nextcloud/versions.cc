// The routes of a file's history. The arguments are the user, the file's oc:fileid, and the name of a version.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/nextcloud/branches.h"
#include "gateway/nextcloud/multistatus.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/properties.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::size_t kHistoryRowsMax = 10'000;  // the newest

struct FileHistory {
  objects::Entry file;
  // The earlier versions by name. Android makes that from a version's time in seconds, so no two are shown with the same second.
  std::map<std::uint64_t, metadata::Version> versions;
};

// Opens the file's disk in the request.
task<Outcome<FileHistory>> open_history(const Service& service, Request& request) {
  FileHistory out;
  CO_TRY(Located found, co_await open_by_id(service, request, request.arguments[1]));
  out.file = std::move(found.entry);
  if (out.file.state().is_folder()) co_return out;
  const auto ref = objects::NodeRef::by_id(out.file.state().node());
  std::vector<objects::Entry> rows;
  std::size_t bytes = 0;
  objects::PageQuery query;
  do {
    CO_TRY(objects::EntryPage page, co_await service.layer.trees.history(request, ref, query));
    for (const objects::Entry& row : page.entries) bytes += objects::memory_of(row);
    CO_CHECK(objects::count_kept_pages(request, bytes));
    std::ranges::move(page.entries, std::back_inserter(rows));
    out.file = std::move(page.subject);
    query.token = std::move(page.next);
  } while (!query.token.empty() && rows.size() < kHistoryRowsMax);
  // The oldest first, so that a new version changes no name.
  for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
    if (row->state().deleted() || row->state().revision() == out.file.state().revision()) continue;
    std::uint64_t second = row->version().modified_us() / 1'000'000;
    while (out.versions.contains(second)) ++second;
    out.versions[second] = std::move(*row->mutable_version());
  }
  co_return out;
}

Outcome<objects::ObjectRef> named_version(const Request& request, const FileHistory& history) {
  const auto found = history.versions.find(parse_u64(request.arguments[2]).value_or(UINT64_MAX));
  if (found == history.versions.end()) return Failure(s3::kNoSuchVersion, "The file has no such version.");
  return objects::ObjectRef(history.file.path(), objects::revision_text(request.version_ids, found->second.sequence()));
}

}  // namespace

task<Outcome<>> list_versions(const Service& service, Request& request) {
  CO_TRY(const webdav::PropertyQuery query, co_await read_property_query(request));
  CO_TRY(const FileHistory history, co_await open_history(service, request));
  const std::string base = webdav::requested_href(request.head);
  Multistatus response(request, query);
  const Properties folder{{"d:resourcetype", "<d:collection/>"}};
  CO_CHECK(co_await response.add(base + "/", folder));
  for (auto each = history.versions.rbegin(); each != history.versions.rend(); ++each) {
    const auto& [second, version] = *each;
    const Properties file{{"d:resourcetype", ""},
                          {"d:getlastmodified", http_date(second * 1'000'000)},
                          {"d:getetag", '"' + objects::etag_text(version) + '"'},
                          {"d:getcontentlength", std::to_string(version.size())},
                          {"d:getcontenttype", webdav::xml_text(webdav::content_type_of(version))}};
    CO_CHECK(co_await response.add(webdav::href_below(base, std::to_string(second), false), file));
  }
  co_return co_await response.finish();
}

task<Outcome<>> get_version(const Service& service, Request& request) {
  CO_TRY(const FileHistory history, co_await open_history(service, request));
  CO_TRY(const objects::ObjectRef version, named_version(request, history));
  const objects::ReadOptions reading;
  CO_TRY(objects::OpenObject object, co_await service.layer.objects.open(request, version, reading));
  co_return co_await webdav::send_file(service.webdav, request, object);
}

task<Outcome<>> restore_version(const Service& service, Request& request) {
  CO_TRY(const Segments destination, parse_url(request.head.get("destination")));
  if (!match_segments("remote.php/dav/versions/*/restore/...", destination)) {
    co_return webdav::bad_request("To restore a version, move it to /remote.php/dav/versions/USER/restore/.");
  }
  CO_TRY(const FileHistory history, co_await open_history(service, request));
  CO_TRY(const objects::ObjectRef version, named_version(request, history));
  CO_CHECK(co_await files::revert(service.layer, request, history.file, version, std::nullopt));
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::nextcloud
