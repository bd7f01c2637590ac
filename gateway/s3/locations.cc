#include "gateway/s3/locations.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/public_buckets.h"

namespace gabion::gateway::s3 {
namespace {

bool includes_tenant(std::string_view bucket) { return bucket.find(':') != std::string_view::npos; }

// A tenant that the request names is kept, because the plain name may mean another bucket to the caller.
std::string name_in_urls(const Request& request) {
  const std::string& named = request.target.bucket;
  return includes_tenant(named) ? named : objects::tenant_prefix(request.bucket.record) + named;
}

// A host name cannot include a tenant, so such a bucket has path style at the domain itself.
std::string url_of_bucket(const Request& request) {
  const std::string_view scheme = request.head.encrypted ? "https" : "http";
  const std::string name = name_in_urls(request);
  std::string_view host = request.head.get("host");
  if (request.target.virtual_host) {
    if (!includes_tenant(name)) return fmt::format("{}://{}", scheme, host);
    host.remove_prefix(request.target.bucket.size() + 1);
  }
  return fmt::format("{}://{}/{}", scheme, host, name);
}

}  // namespace

std::string object_location(const Request& request) {
  // Clients resolve "." and ".." between slashes, but not between encoded ones.
  const std::string& key = request.target.key;
  const bool has_dots = std::ranges::any_of(split(key, '/'), [](std::string_view part) { return part == "." || part == ".."; });
  return url_of_bucket(request) + "/" + percent_encode(key, has_dots ? Slash::encode : Slash::keep);
}

std::string bucket_location(const Request& request) {
  const std::string name = name_in_urls(request);
  return request.target.virtual_host && includes_tenant(name) ? url_of_bucket(request) : "/" + name;
}

}  // namespace gabion::gateway::s3
