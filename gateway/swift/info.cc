// GET /info: the limits and features that clients adapt to.
#include <boost/json.hpp>

#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/routes.h"
#include "gateway/swift/web/capabilities.h"

namespace gabion::gateway::swift {
namespace {

// The release of OpenStack Swift whose API this one follows.
constexpr std::string_view kFollowedRelease = "2.38.0";

boost::json::array policy_list(const Service& service) {
  boost::json::array policies;
  for (const std::string_view name : storage_policies(service)) {
    boost::json::object policy{{"name", name}, {"aliases", name}};
    if (policies.empty()) policy["default"] = true;
    policies.emplace_back(std::move(policy));
  }
  return policies;
}

}  // namespace

task<Outcome<>> get_info(const Service& service, Request& request) {
  if (request.head.method == "OPTIONS") {
    request.set_header("Allow", "HEAD, GET, OPTIONS");
    co_return co_await request.respond_empty(200);
  }
  if (request.target.find("swiftinfo_sig") || request.target.find("swiftinfo_expires")) {
    co_return Failure(kForbidden, "/info has no section for administrators");
  }
  boost::json::object info;
  info["swift"] = boost::json::object{{"version", kFollowedRelease},
                                      {"account_autocreate", false},
                                      {"allow_account_management", true},
                                      {"allow_open_expired", service.keeps_expired},
                                      {"account_listing_limit", kListingEntriesMax},
                                      {"container_listing_limit", kListingEntriesMax},
                                      {"extra_header_count", 0},
                                      {"max_account_name_length", kAccountNameBytesMax},
                                      {"max_container_name_length", kContainerNameBytesMax},
                                      {"max_object_name_length", objects::kKeyBytesMax},
                                      {"max_file_size", kObjectBytesMax},
                                      {"max_header_size", kHeaderValueBytesMax},
                                      {"max_meta_count", kMetaItemsMax},
                                      {"max_meta_name_length", kMetaNameBytesMax},
                                      {"max_meta_overall_size", kMetaBytesMax},
                                      {"max_meta_value_length", kMetaValueBytesMax},
                                      {"policies", policy_list(service)}};
  info["slo"] = boost::json::object{{"max_manifest_segments", kManifestObjectsMax},
                                    {"max_manifest_size", kManifestBytesMax},
                                    {"min_segment_size", 1},
                                    {"yield_frequency", kHeartbeatSeconds},
                                    {"allow_async_delete", true}};
  info["symlink"] = boost::json::object{{"symloop_max", objects::kSymlinkDepthMax}, {"static_links", true}};
  info["versioned_writes"].emplace_object()["allowed_flags"] = boost::json::array{"x-versions-location", "x-history-location"};
  info["tempauth"].emplace_object()["account_acls"] = true;
  for (const char* feature : {"account_quotas", "container_quotas", "dlo", "object_versioning"}) info[feature].emplace_object();
  add_front_capabilities(info);
  co_return co_await request.respond_document(200, kJsonType, boost::json::serialize(info));
}

}  // namespace gabion::gateway::swift
