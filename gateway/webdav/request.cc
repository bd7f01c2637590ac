#include "gateway/webdav/request.h"

#include <fmt/format.h>

#include <utility>

#include "common/text.h"
#include "gateway/http/parsed_body.h"
#include "gateway/webdav/bodies.h"
#include "gateway/webdav/methods.h"

namespace gabion::gateway::webdav {
namespace {

Failure body_failure(const Error& error) {
  return error.code == Errc::invalid ? bad_request("The chunked request body is malformed.") : s3::to_s3(error);
}

std::string precondition_document(const Failure& error) {
  std::string urls;
  for (const auto& detail : error.details) urls += fmt::format("<D:href>{}</D:href>", detail.second);
  return fmt::format("<D:error xmlns:D=\"DAV:\"><D:{0}>{1}</D:{0}><message xmlns=\"urn:gabion\">{2}</message></D:error>\n",
                     error.code->name, urls, xml_text(error.message));
}

}  // namespace

objects::Summary Request::summary() const {
  objects::Summary out;
  out.api = "webdav";
  if (method) {
    out.operation = method->name;
    const bool is_like_head = head.method == "PROPFIND" && head.get("depth") == "0";
    out.kind = is_like_head ? usage::RequestKind::read : method->kind;
  }
  out.bucket = location.disk;
  out.key = location.path;
  out.detail = destination;
  out.path = head.path();
  out.claimed_key = claimed_key;
  return out;
}

objects::AccessDetails Request::access_details() const {
  objects::AccessDetails out;
  out.operation = fmt::format("WEBDAV.{}.{}", head.method, location.path.empty() ? "BUCKET" : "OBJECT");
  out.request = fmt::format("{} {} HTTP/1.1", head.method, head.path());
  if (identity) out.authentication = "AuthHeader";
  return out;
}

policy::Values Request::find_fact(std::string_view key) const {
  return key == "s3:authtype" ? objects::fact_value("REST-HEADER") : policy::Values();
}

task<void> Request::write_error(const Failure& error) {
  const int status = status_of(error);
  if (is_dav_precondition(error)) {
    co_await respond_xml(status, precondition_document(error));
    co_return;
  }
  if (status == 401) exchange.set_header("WWW-Authenticate", R"(Basic realm="Gabion", charset="UTF-8")");
  exchange.set_header("Content-Type", kTextType);
  co_await exchange.respond(status, error.message + "\n");
}

task<Outcome<ByteView>> Request::read_piece() {
  const auto piece = co_await exchange.read_body();
  if (!piece) co_return body_failure(piece.error());
  co_return *piece;
}

task<Outcome<std::string>> Request::read_xml() {
  auto body = co_await http::read_parsed_body(exchange, kXmlBodyBytesMax);
  if (body) co_return *std::move(body);
  if (body.error().code != Errc::too_large) co_return body_failure(body.error());
  co_return Failure(s3::kEntityTooLarge, fmt::format("An XML body can have at most {}.", format_size(kXmlBodyBytesMax)));
}

task<Outcome<>> Request::respond_empty(int status) {
  co_await exchange.respond(status, {});
  co_return Outcome<>();
}

task<Outcome<>> Request::respond_xml(int status, std::string root) {
  exchange.set_header("Content-Type", kXmlType);
  root.insert(0, kXmlDeclaration);
  co_await exchange.respond(status, std::move(root));
  co_return Outcome<>();
}

}  // namespace gabion::gateway::webdav
