#include "gateway/nextcloud/multistatus.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::gateway::nextcloud {
namespace {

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
    : request_(request),
      kind_(query.kind),
      unsent_(
          fmt::format("<d:multistatus xmlns:d=\"DAV:\" xmlns:oc=\"{}\" xmlns:nc=\"{}\">\n", kOwnCloudSpace, kNextcloudSpace)) {
  for (const webdav::XmlName& name : query.names) {
    const std::string prefixed = prefixed_name(name);
    named_.push_back({prefixed, prefixed.empty() ? webdav::empty_element(name) : fmt::format("<{}/>", prefixed)});
  }
}

bool Multistatus::is_named(std::string_view property) const {
  return std::ranges::count(named_, property, &Named::prefixed) != 0;
}

void Multistatus::add(std::string_view href, const Properties& properties) {
  using enum webdav::PropertyQuery::Kind;
  unsent_.append("<d:response><d:href>").append(href).append("</d:href><d:propstat><d:prop>");
  if (kind_ != listed) {
    for (const auto& [name, value] : properties) append_property(unsent_, name, kind_ == all ? std::string_view(value) : "");
  }
  std::string missing;
  for (const Named& name : named_) {
    const auto found = std::ranges::find(properties, std::string_view(name.prefixed), &Properties::value_type::first);
    if (found == properties.end()) {
      missing += name.missing;
    } else if (kind_ == listed) {
      append_property(unsent_, found->first, found->second);
    }
  }
  unsent_ += "</d:prop><d:status>HTTP/1.1 200 OK</d:status></d:propstat>";
  if (!missing.empty()) {
    unsent_.append("<d:propstat><d:prop>").append(missing);
    unsent_ += "</d:prop><d:status>HTTP/1.1 404 Not Found</d:status></d:propstat>";
  }
  unsent_ += "</d:response>\n";
}

task<Outcome<>> Multistatus::flush() {
  http::Exchange& exchange = request_.exchange;
  Result<void> sent;
  if (!exchange.responded()) {
    unsent_.insert(0, webdav::kXmlDeclaration);
    exchange.set_header("Content-Type", webdav::kXmlType);
    sent = co_await exchange.begin_chunked(207);
  }
  if (sent && !unsent_.empty()) sent = co_await exchange.write(Bytes::copy_of(std::string_view(unsent_)));
  unsent_.clear();
  co_return sent ? Outcome<>() : Outcome<>(s3::to_s3(sent.error()));
}

task<Outcome<>> Multistatus::finish() {
  unsent_ += "</d:multistatus>\n";
  if (!request_.exchange.responded()) co_return co_await request_.respond_xml(207, std::move(unsent_));
  CO_CHECK(co_await flush());
  co_await request_.exchange.end_chunked();
  co_return Outcome<>();
}

task<Outcome<webdav::PropertyQuery>> read_property_query(Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  co_return webdav::parse_propfind(body);
}

}  // namespace gabion::gateway::nextcloud
