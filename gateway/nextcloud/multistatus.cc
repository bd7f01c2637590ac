#include "gateway/nextcloud/multistatus.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::gateway::nextcloud {
namespace {

// A folder of about a thousand files fits, so its listing fails with a status instead of being cut off.
constexpr std::size_t kMultistatusChunkBytes = 1 * MiB;

std::string prefixed_name(const webdav::XmlName& name) {
  if (name.space == webdav::kDav) return "d:" + name.local;
  if (name.space == kOwnCloudSpace) return "oc:" + name.local;
  return name.space == kNextcloudSpace ? "nc:" + name.local : std::string();
}

void append_property(std::string& out, std::string_view name, std::string_view value) {
  out.append("<").append(name);
  if (value.empty()) {
    out.append("/>");
  } else {
    out.append(">").append(value).append("</").append(name).append(">");
  }
}

}  // namespace

Multistatus::Multistatus(Request& request, const webdav::PropertyQuery& query)
    : kind_(query.kind),
      response_(
          request,
          fmt::format("<d:multistatus xmlns:d=\"DAV:\" xmlns:oc=\"{}\" xmlns:nc=\"{}\">\n", kOwnCloudSpace, kNextcloudSpace),
          kMultistatusChunkBytes) {
  for (const webdav::XmlName& name : query.names) {
    const std::string prefixed = prefixed_name(name);
    named_.push_back({prefixed, prefixed.empty() ? webdav::empty_element(name) : fmt::format("<{}/>", prefixed)});
  }
}

bool Multistatus::is_named(std::string_view property) const {
  return std::ranges::count(named_, property, &Named::prefixed) != 0;
}

task<Outcome<>> Multistatus::add(std::string_view href, const Properties& properties) {
  using enum webdav::PropertyQuery::Kind;
  std::string& text = response_.text();
  text.append("<d:response><d:href>").append(href).append("</d:href><d:propstat><d:prop>");
  if (kind_ != listed) {
    for (const auto& [name, value] : properties) append_property(text, name, kind_ == all ? std::string_view(value) : "");
  }
  std::string missing;
  for (const Named& name : named_) {
    const auto found = std::ranges::find(properties, std::string_view(name.prefixed), &Properties::value_type::first);
    if (found == properties.end()) {
      missing += name.missing;
    } else if (kind_ == listed) {
      append_property(text, found->first, found->second);
    }
  }
  text += "</d:prop><d:status>HTTP/1.1 200 OK</d:status></d:propstat>";
  if (!missing.empty()) {
    text.append("<d:propstat><d:prop>").append(missing);
    text += "</d:prop><d:status>HTTP/1.1 404 Not Found</d:status></d:propstat>";
  }
  text += "</d:response>\n";
  return response_.flush_if_full();
}

task<Outcome<webdav::PropertyQuery>> read_property_query(Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  co_return webdav::parse_propfind(body);
}

}  // namespace gabion::gateway::nextcloud
