#include "gateway/disk/request.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <algorithm>

#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/aws/payload.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"

namespace gabion::gateway::disk {
namespace {

constexpr s3::ErrorCode kMalformedJson{"MalformedJSON", 400, "The body is not a JSON object."};
constexpr objects::EarlyResponse kSlowJson{200, "application/json", " ", 0, std::chrono::seconds(20)};

Outcome<objects::NodeRef> make_ref(const std::string* node, const std::string* path) {
  if (node && path) return invalid("Give either 'node' or 'path', not both.");
  if (!node) return objects::NodeRef::by_path(path ? typed_path(*path) : std::string());
  TRY(std::string id, read_node_id("node", *node));
  return objects::NodeRef::by_id(std::move(id));
}

}  // namespace

std::string typed_path(std::string_view path) { return std::string(path.substr(path.starts_with('/') ? 1 : 0)); }

Outcome<std::string> read_node_id(std::string_view name, std::string_view text) {
  auto id = objects::parse_node(text);
  if (!id) return invalid(fmt::format("'{}' must be a node id: 32 hexadecimal digits, or 'root'.", name));
  return *std::move(id);
}

const std::string* Request::parameter(std::string_view name) const {
  const s3::QueryParameter* const found = target.find(name);
  return found ? &found->value : nullptr;
}

Outcome<std::string> Request::required(std::string_view name) const {
  if (const std::string* value = parameter(name)) return *value;
  return invalid(fmt::format("The parameter '{}' is missing.", name));
}

Outcome<std::optional<std::uint64_t>> Request::number(std::string_view name, std::uint64_t least, std::uint64_t most) const {
  const std::string* const text = parameter(name);
  if (!text) return std::optional<std::uint64_t>();
  const auto value = parse_u64(trim(*text));
  if (value && *value >= least && *value <= most) return value;
  return invalid(fmt::format("The parameter '{}' must be a whole number from {} to {}.", name, least, most));
}

Outcome<bool> Request::flag(std::string_view name) const {
  const std::string* const value = parameter(name);
  if (value != nullptr && *value != "true") return invalid(fmt::format("The parameter '{}' must be 'true'.", name));
  return value != nullptr;
}

Outcome<objects::NodeRef> Request::node_ref() const { return make_ref(parameter("node"), parameter("path")); }

Outcome<objects::PageQuery> Request::page_query() const {
  objects::PageQuery query;
  if (const std::string* page = parameter("page")) query.token = *page;
  TRY(const auto limit, number("limit", 1, objects::kEntriesPerPageMax));
  if (limit) query.limit = *limit;
  return query;
}

task<Outcome<json::object>> Request::read_json(std::size_t limit, std::string* attached) {
  s3::PayloadOptions options;
  options.may_be_absent = true;
  CO_TRY(const auto payload, s3::Payload::open(exchange, authentication, options));
  const auto body = co_await payload->read_all(limit);
  if (!body && body.error().code == &s3::kMaxMessageLengthExceeded) {
    co_return Failure(s3::kMaxMessageLengthExceeded, fmt::format("The body is larger than {}.", format_size(limit)));
  }
  if (!body) co_return body.error();
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string_view text = std::string_view(*body).substr(body->starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  if (const std::size_t end = text.find('\0'); attached && end != std::string_view::npos) {
    *attached = text.substr(end + 1);
    text = text.substr(0, end);
  }
  boost::system::error_code error;
  json::value value = json::parse(text, error);
  if (error) co_return Failure(kMalformedJson, "The body is not valid JSON: " + error.message() + ".");
  if (!value.is_object()) co_return Failure(kMalformedJson);
  co_return std::move(value.get_object());
}

task<Outcome<>> Request::respond(json::value body, int status) {
  exchange.set_header("Content-Type", "application/json");
  exchange.set_header("Cache-Control", "no-store");
  exchange.set_header("X-Content-Type-Options", "nosniff");
  std::string text = json::serialize(body);
  body = nullptr;  // only the text counts against the memory budget
  co_await exchange.respond(status, std::move(text));
  co_return Outcome<>();
}

void Request::allow_early_response() { early = &kSlowJson; }

task<void> Request::write_error(const Failure& error) {
  json::object body;
  body["error"] = error_json(error);
  co_await respond(std::move(body), error.code->status);
}

objects::Summary Request::summary() const {
  objects::Summary out;
  out.api = "disk";
  if (route) {
    out.operation = route->operation;
    out.kind = metered_kind(*route);
  }
  out.bucket = disk;
  out.key = subject;
  out.detail = detail;
  out.path = head.path();
  if (access_key.empty()) out.claimed_key = s3::claimed_access_key(head);
  return out;
}

// The query is left out, as it may have a signature.
objects::AccessDetails Request::access_details() const {
  objects::AccessDetails out;
  out.operation = fmt::format("DISK.{}.{}", head.method, route ? route->operation : "-");
  out.request = fmt::format("{} {} HTTP/1.1", head.method, head.path());
  out.signature = "SigV4";
  out.authentication = authentication.presigned ? "QueryString" : "AuthHeader";
  return out;
}

policy::Values Request::find_fact(std::string_view key) const {
  if (authentication.scope.empty()) return {};
  if (key == "s3:signatureversion") return objects::fact_value("AWS4-HMAC-SHA256");
  if (key == "s3:authtype") return objects::fact_value(authentication.presigned ? "REST-QUERY-STRING" : "REST-HEADER");
  return {};
}

std::optional<WallMicros> Request::signed_at() const { return parse_amz_date(authentication.timestamp); }

Outcome<> Fields::allow_only(std::initializer_list<std::string_view> names) const {
  constexpr std::size_t kShownMax = 64;
  for (const json::key_value_pair& member : object_) {
    if (std::ranges::find(names, std::string_view(member.key())) != names.end()) continue;
    const std::string_view shown = member.key().size() <= kShownMax ? std::string_view(member.key()) : "...";
    return invalid(fmt::format("The member '{}' is unknown here. Known are: {}.", shown, fmt::join(names, ", ")));
  }
  return {};
}

Outcome<std::optional<std::string>> Fields::text(std::string_view name) const {
  const json::value* const value = object_.if_contains(name);
  if (!value) return std::optional<std::string>();
  if (!value->is_string()) return invalid(fmt::format("'{}' must be a string.", name));
  return std::optional<std::string>(std::string_view(value->get_string()));
}

Outcome<std::string> Fields::required_text(std::string_view name) const {
  TRY(auto value, text(name));
  if (!value) return invalid(fmt::format("'{}' is missing.", name));
  return *std::move(value);
}

Outcome<std::optional<std::int64_t>> Fields::integer(std::string_view name, std::int64_t least, std::int64_t most) const {
  const json::value* const value = object_.if_contains(name);
  if (!value) return std::optional<std::int64_t>();
  boost::system::error_code error;
  const auto number = value->to_number<std::int64_t>(error);
  if (!error && number >= least && number <= most) return std::optional(number);
  return invalid(fmt::format("'{}' must be a whole number from {} to {}.", name, least, most));
}

Outcome<bool> Fields::flag(std::string_view name) const {
  const json::value* const value = object_.if_contains(name);
  if (value && !value->is_bool()) return invalid(fmt::format("'{}' must be true or false.", name));
  return value != nullptr && value->get_bool();
}

Outcome<objects::NodeRef> Fields::node_ref() const {
  TRY(const auto node, text("node"));
  TRY(const auto path, text("path"));
  return make_ref(node ? &*node : nullptr, path ? &*path : nullptr);
}

}  // namespace gabion::gateway::disk
