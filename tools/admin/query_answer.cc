#include "tools/admin/query_answer.h"

#include <boost/json.hpp>

#include "common/text.h"
#include "gateway/aws/xml.h"

namespace gabion::admin {
namespace {

boost::json::object flattened(const gateway::s3::XmlElement& element) {
  boost::json::object out;
  for (const auto& child : element.children()) {
    const std::string name = to_lower(child.name().substr(0, 1)).append(child.name().substr(1));
    if (child.child("member").exists()) {
      auto& list = out[name].emplace_array();
      for (const auto& member : child.children()) {
        if (member.children().empty()) list.emplace_back(member.text());
        else list.emplace_back(flattened(member));
      }
    } else if (!child.text().empty()) {
      out[name] = child.text();
    } else {
      for (const auto& inner : flattened(child)) out[inner.key()] = inner.value();
    }
  }
  return out;
}

}  // namespace

boost::json::object query_document(std::string_view kind) { return {{"apiVersion", "gabion.admin/v1"}, {"kind", kind}}; }

std::optional<boost::json::object> query_result(std::string_view action, std::string xml) {
  const auto document = gateway::s3::XmlDocument::parse(std::move(xml), std::string(action) + "Response");
  if (!document) return std::nullopt;
  boost::json::object out = query_document(action);
  const boost::json::object result = flattened(document->root().child(std::string(action) + "Result"));
  out.insert(result.begin(), result.end());
  return out;
}

std::optional<boost::json::object> query_error(std::string xml) {
  const auto document = gateway::s3::XmlDocument::parse(std::move(xml), "ErrorResponse");
  if (!document) return std::nullopt;
  boost::json::object out = query_document("Error");
  out["error"] = flattened(document->root().child("Error"));
  return out;
}

}  // namespace gabion::admin
