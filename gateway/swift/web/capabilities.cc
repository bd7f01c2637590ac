#include "gateway/swift/web/capabilities.h"

#include <boost/json.hpp>

#include "gateway/swift/bulk/bulk.h"

namespace gabion::gateway::swift {

void add_front_capabilities(boost::json::object& info) {
  using Object = boost::json::object;
  const auto list = [](std::initializer_list<std::string_view> items) { return boost::json::array(items.begin(), items.end()); };
  if (!info["swift"].is_object()) info["swift"] = Object();
  info["swift"].get_object()["strict_cors_mode"] = true;
  Object& tempurl = info["tempurl"].emplace_object();
  tempurl["methods"] = list({"GET", "HEAD", "PUT", "POST", "DELETE"});
  tempurl["allowed_digests"] = list({"sha1", "sha256", "sha512"});
  tempurl["deprecated_digests"] = list({"sha1"});
  tempurl["incoming_remove_headers"] = list({"x-timestamp", "x-open-expired"});
  tempurl["incoming_allow_headers"] = list({});
  tempurl["outgoing_remove_headers"] = list({"x-object-meta-*"});
  tempurl["outgoing_allow_headers"] = list({"x-object-meta-public-*"});
  info["formpost"].emplace_object()["allowed_digests"] = list({"sha1", "sha256", "sha512"});
  info["bulk_delete"] = Object{{"max_deletes_per_request", front::kDeletesMax}, {"max_failed_deletes", front::kFailuresMax}};
  info["bulk_upload"] =
      Object{{"max_containers_per_extraction", front::kExtractedContainersMax}, {"max_failed_extractions", front::kFailuresMax}};
  info["domain_remap"].emplace_object()["default_reseller_prefix"] = "AUTH";
  info["staticweb"] = Object();
  info["crossdomain"] = Object();
}

}  // namespace gabion::gateway::swift
