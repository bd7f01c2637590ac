#include "gateway/nextcloud/ocs.h"

#include <utility>

#include "gateway/webdav/xml.h"

namespace gabion::gateway::nextcloud {
namespace {

// The keys are ours, and so are names in XML. PHP writes true as 1, and false and null as nothing.
void append_ocs_xml(std::string& out, std::string_view name, const json::value& value) {
  out.append("<").append(name).append(">");
  if (const json::object* const members = value.if_object()) {
    for (const auto& member : *members) append_ocs_xml(out, member.key(), member.value());
  } else if (const json::array* const items = value.if_array()) {
    for (const json::value& item : *items) append_ocs_xml(out, "element", item);
  } else if (const json::string* const text = value.if_string()) {
    out += webdav::xml_text(*text);
  } else if (value.is_number()) {
    out += json::serialize(value);
  } else if (value == true) {
    out += '1';
  }
  out.append("</").append(name).append(">");
}

bool wants_json(const http::RequestHead& head) {
  const std::string query = "&" + std::string(head.query()) + "&";
  if (query.find("&format=") != std::string::npos) return query.find("&format=json&") != std::string::npos;
  return head.get("accept").find("application/json") != std::string_view::npos;
}

task<Outcome<>> respond_in_envelope(Request& request, int status, std::string message, json::value data) {
  json::object ocs;
  json::object& meta = ocs["meta"].emplace_object();
  meta["status"] = status == 200 ? "ok" : "failure";
  meta["statuscode"] = status == 200 && request.ocs_version == 1 ? 100 : status;
  meta["message"] = message;
  ocs["data"] = std::move(data);
  if (!wants_json(request.head)) {
    std::string root;
    append_ocs_xml(root, "ocs", std::move(ocs));
    co_return co_await request.respond_xml(status, std::move(root));
  }
  json::object body;
  body["ocs"] = std::move(ocs);
  co_return co_await respond_json(request, status, std::move(body));
}

}  // namespace

task<Outcome<>> respond_json(Request& request, int status, json::value body) {
  request.exchange.set_header("Content-Type", "application/json; charset=utf-8");
  std::string text = json::serialize(body);
  body = nullptr;  // only the text counts against the memory budget
  co_await request.exchange.respond(status, std::move(text));
  co_return Outcome<>();
}

task<Outcome<>> respond_ocs(Request& request, json::value data) {
  return respond_in_envelope(request, 200, "OK", std::move(data));
}

task<void> respond_ocs_error(Request& request, int status, std::string message) {
  co_await respond_in_envelope(request, status, std::move(message), json::array());
}

}  // namespace gabion::gateway::nextcloud
