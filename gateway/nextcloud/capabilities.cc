// What the apps learn about the server before they sign in.
#include <fmt/format.h>

#include "gateway/links/links.h"
#include "gateway/links/service.h"
#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/routes.h"

namespace gabion::gateway::nextcloud {
namespace {

// The apps choose their behavior by it. Android calls 30 outdated, and with 30 and 31 the phones refuse names that Windows cannot
// have. From 32.0.2 the iOS app asks for listings in pages.
constexpr int kClaimedMajor = 32;

std::string claimed_version() { return fmt::format("{}.0.0", kClaimedMajor); }

// The iOS app drops the whole document for one member of another type. Android needs core.pollinterval, files.bigfilechunking,
// files_sharing.resharing and files_sharing.public.enabled.
json::object app_capabilities(const Service& service) {
  json::object out;
  out["core"] = {{"pollinterval", 60}, {"webdav-root", "remote.php/webdav"}};
  out["dav"] = {{"chunking", "1.0"}};
  out["checksums"] = {{"supportedTypes", json::array{"SHA256"}}, {"preferredUploadType", "SHA256"}};
  out["files"] = {{"bigfilechunking", true}, {"undelete", true},          {"delete_from_trash", false},
                  {"versioning", true},      {"version_deletion", false}, {"version_labeling", false}};
  const bool has_links = service.links.service().settings.enabled;
  // "upload" stands for links that allow editing, and "resharing" for links in what is not the user's own, such as a team disk.
  const json::object links{{"enabled", has_links}, {"upload", false}, {"multiple_links", true}};
  out["files_sharing"] = {{"api_enabled", has_links},
                          {"resharing", has_links},
                          {"group_sharing", false},
                          {"default_permissions", 1},
                          {"public", links}};
  return out;
}

}  // namespace

task<Outcome<>> show_status(const Service&, Request& request) {
  json::object out;
  out["installed"] = true;
  out["maintenance"] = false;
  out["needsDbUpgrade"] = false;
  out["version"] = claimed_version() + ".0";
  out["versionstring"] = claimed_version();
  out["edition"] = "";
  out["productname"] = "Gabion";
  out["extendedSupport"] = false;
  return respond_json(request, 200, std::move(out));
}

task<Outcome<>> show_connectivity(const Service&, Request& request) { return request.respond_empty(204); }

task<Outcome<>> show_capabilities(const Service& service, Request& request) {
  json::object out;
  out["version"] = {{"major", kClaimedMajor}, {"minor", 0}, {"micro", 0}, {"string", claimed_version()}, {"edition", ""}};
  out["capabilities"] = app_capabilities(service);
  return respond_ocs(request, std::move(out));
}

}  // namespace gabion::gateway::nextcloud
