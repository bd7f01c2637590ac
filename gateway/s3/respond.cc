#include "gateway/s3/respond.h"

#include "common/encoding.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/control.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kRetryAfterSeconds = "1";

std::string_view detail(const S3Error& error, std::string_view member) {
  for (const auto& [name, value] : error.details) {
    if (name == member) return value;
  }
  return {};
}

// Clients show the message alone, so it names what was refused. It may quote the request, whose bytes need not be text.
std::string shown_message(const S3Error& error) {
  std::string out = error.message;
  const std::string_view argument = detail(error, "ArgumentName");
  if (out == kInvalidArgument.message && !argument.empty()) out.append(": ").append(argument);
  if (out == kInvalidStorageClass.message) out.append(": ").append(detail(error, "StorageClassRequested"));
  return is_valid_utf8(out) ? out : std::string(error.code->message);
}

void set_error_headers(Request& request, const S3Error& error) {
  request.exchange.set_header("Content-Type", "application/xml");
  if (error.code == &kInvalidRange) {
    request.exchange.set_header("Content-Range", std::string("bytes */").append(detail(error, "ActualObjectSize")));
  }
  if (error.code->status == 503) request.exchange.set_header("Retry-After", kRetryAfterSeconds);
  // A response to HEAD has no body. MinIO's clients show this header instead.
  if (error.code == &kNotImplemented && request.head.method == "HEAD") {
    request.exchange.set_header("x-minio-error-desc", http::sanitize_header_value(shown_message(error)));
  }
  // Clients that used another region sign again for this one.
  const std::string_view region = detail(error, "Region");
  if (!region.empty()) request.exchange.set_header("x-amz-bucket-region", http::sanitize_header_value(region));
}

std::string error_xml(const Request& request, const S3Error& error) {
  const bool is_wrapped = is_control_request(request.head);
  XmlWriter xml(is_wrapped ? "ErrorResponse" : "Error", XmlWriter::Namespace::none);
  if (is_wrapped) xml.open("Error");
  xml.text("Code", error.code->name);
  xml.text("Message", shown_message(error));
  for (const auto& [name, value] : error.details) xml.text(name, is_valid_utf8(value) ? value : std::string());
  if (is_wrapped) xml.close("Error");
  xml.text("RequestId", request.exchange.request_id());
  xml.text("HostId", request.exchange.host_id());
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> respond_xml(Request& request, std::string document) {
  request.exchange.set_header("Content-Type", "application/xml");
  co_await request.exchange.respond(200, std::move(document));
  co_return S3Result<>();
}

task<void> respond_error(Request& request, const S3Error& error) {
  set_error_headers(request, error);
  std::string body;
  if (request.head.method != "HEAD") body = error_xml(request, error);
  co_await request.exchange.respond(error.code->status, std::move(body));
}

}  // namespace gabion::gateway::s3
