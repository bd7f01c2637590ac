#include "gateway/swift/web/site.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/swift/auth/authenticator.h"

namespace gabion::gateway::swift::front {

std::string Site::base_url(const http::RequestHead& head) const {
  if (!url.empty() && !remap(head.get("host"))) return url;
  return std::string(head.encrypted ? "https://" : "http://").append(head.get("host"));
}

std::string Site::unmapped_url(const http::RequestHead& head) const {
  if (!url.empty()) return url;
  const std::string host = to_lower(head.get("host"));
  const std::string name = host.substr(0, host.find(':'));
  const auto own = std::ranges::find_if(domains, [&](const std::string& each) { return name.ends_with("." + to_lower(each)); });
  const std::string& domain = own != domains.end() ? *own : domains.front();  // an alias is below none of them
  return (head.encrypted ? "https://" : "http://") + domain + host.substr(name.size());
}

std::optional<std::string> Site::remap(std::string_view host) const {
  auto path = remap_name(host);
  return path || cnames == nullptr ? path : remap_name(cnames->target_of(host));
}

std::optional<std::string> Site::remap_name(std::string_view host) const {
  host = host.substr(0, host.find(':'));
  std::string_view labels;  // before the longest domain that matches
  for (const std::string& domain : domains) {
    if (equals_ignoring_case(host, domain)) return std::nullopt;
    if (host.size() < domain.size() + 2) continue;
    const std::size_t dot = host.size() - domain.size() - 1;
    if (host[dot] != '.' || !equals_ignoring_case(host.substr(dot + 1), domain)) continue;
    if (labels.empty() || dot < labels.size()) labels = host.substr(0, dot);
  }
  if (labels.empty()) return std::nullopt;
  const std::size_t dot = labels.rfind('.');
  std::string tenant = to_lower(labels.substr(dot + 1));
  if (tenant.starts_with("auth_") || tenant.starts_with("auth-")) tenant.erase(0, kAccountPrefix.size());
  std::string path = std::string("/v1/").append(kAccountPrefix).append(percent_encode(tenant, Slash::encode));
  if (dot != std::string_view::npos) path.append("/").append(percent_encode(labels.substr(0, dot), Slash::encode));
  return path;
}

Context Site::with_deadline(Context ctx) const {
  ctx.deadline = std::min<TimePoint>(ctx.deadline, clock.now() + std::chrono::seconds(15));
  return ctx;
}

}  // namespace gabion::gateway::swift::front
