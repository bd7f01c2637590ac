// The methods of WebDAV in the user's tree. They find the disk and the path, and leave the work to gateway/webdav.
#include "gateway/nextcloud/files.h"

#include <utility>

#include "gateway/files/files.h"
#include "gateway/nextcloud/listing.h"
#include "gateway/webdav/resource.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr s3::ErrorCode kFixedMount{
    "Forbidden", 403, "This is a team disk or a share. It can be renamed, left or deleted only in Gabion's web application."};

task<Outcome<>> make_parents(const Service& service, const Request& request) {
  const std::string folder(objects::folder_of(request.location.path));
  CO_TRY(const auto found, co_await webdav::find_entry(service.webdav, request, folder));
  if (found) co_return Outcome<>();
  const auto made = co_await files::make_folder(service.layer, request, folder);
  co_return made || made.error().code == &objects::kNameTaken ? Outcome<>() : Outcome<>(made.error());
}

// After a refusal, the desktop app would try again at each sync, and later delete the files in the mount one by one. After this
// answer, its next sync brings the mount back under its title.
task<Outcome<>> keep_mount(Request& request, int status) {
  if (!request.is_from_sync_engine()) co_return Failure(kFixedMount);
  request.location.path.clear();
  request.destination = "(ignored)";
  co_return co_await request.respond_empty(status);
}

task<Outcome<>> transfer_path(const Service& service, Request& request) {
  CO_TRY(std::string path, parse_file_url(request.head.get("destination")));
  CO_TRY(const Place to, co_await service.trees.resolve(request, std::move(path), true));
  if (!to.disk) co_return Failure(kNoHome);
  // The desktop app sends no Overwrite, and means to replace nothing.
  const std::string* const sent = request.head.find("overwrite");
  CO_TRY(const bool overwrites, webdav::parse_overwrite(sent != nullptr ? *sent : "F"));
  request.announced = to.disk;
  bool is_folder = false;
  CO_TRY(const bool replaced, co_await webdav::transfer_to(service.webdav, request, to.location, overwrites, is_folder));
  co_return co_await request.respond_empty(replaced ? 204 : 201);
}

task<Outcome<>> serve_path(const Service& service, Request& request, std::span<const std::string> names) {
  const std::string& method = request.head.method;
  CO_TRY(std::string path, tree_path(names));
  if (method == "PROPFIND") co_return co_await list_path(service, request, std::move(path));
  if (request.method == nullptr || method == "LOCK" || method == "UNLOCK") co_return Failure(s3::kMethodNotAllowed);
  if (method == "OPTIONS") {
    request.exchange.set_header("Allow",
                                "OPTIONS, GET, HEAD, PROPFIND, PROPPATCH, PUT, MKCOL, DELETE, COPY, MOVE, REPORT, SEARCH");
    request.exchange.set_header("DAV", "1");
    co_return co_await request.respond_empty(200);
  }
  CO_TRY(request.if_lists, webdav::parse_if(request.head.get("if")));
  if (method == "PUT") {
    if (request.head.find("oc-chunked")) co_return webdav::bad_request("Send chunks to /remote.php/dav/uploads/.");
    CO_CHECK(co_await open_for_upload(service, request, std::move(path)));
    co_return co_await webdav::put(service.webdav, request);
  }
  CO_TRY(const Place place, co_await service.trees.resolve(request, std::move(path), method == "MKCOL"));
  if (place.disk) {
    CO_CHECK(co_await service.trees.open(request, place));
  } else if (request.method->needs_disk || !place.location.path.empty()) {
    co_return method == "MKCOL" ? Failure(kNoHome) : Failure(webdav::kNotFound);
  }
  if (place.is_mount && method == "DELETE") co_return co_await keep_mount(request, 204);
  if (place.is_mount && method == "MOVE") co_return co_await keep_mount(request, 201);
  if (method == "MOVE" || method == "COPY") co_return co_await transfer_path(service, request);
  if (method == "PROPPATCH") co_return co_await patch_path(service, request);
  co_return co_await request.method->run(service.webdav, request);
}

}  // namespace

task<Outcome<Place>> open_for_upload(const Service& service, Request& request, std::string path) {
  CO_TRY(Place place, co_await service.trees.resolve(request, std::move(path), true));
  if (!place.disk) co_return Failure(kNoHome);
  CO_CHECK(co_await service.trees.open(request, place));
  if (request.head.get("x-nc-webdav-auto-mkcol") == "1") CO_CHECK(co_await make_parents(service, request));
  // The sync engine sends a condition with each edit. If a new file has a namesake, it then makes a conflict copy.
  request.must_be_new = request.is_from_sync_engine() && !request.head.find("if-match") && !request.head.find("if");
  co_return place;
}

task<Outcome<>> serve_files(const Service& service, Request& request) { return serve_path(service, request, request.arguments); }

// The tree is the caller's whatever the name in the URL, as apps keep that when their user is renamed.
task<Outcome<>> serve_user_files(const Service& service, Request& request) {
  return serve_path(service, request, std::span(request.arguments).subspan(1));
}

}  // namespace gabion::gateway::nextcloud
