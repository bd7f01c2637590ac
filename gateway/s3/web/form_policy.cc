#include "gateway/s3/web/form_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <string>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

namespace json = boost::json;

constexpr std::size_t kDepthMax = 4;
constexpr ErrorCode kInvalidPolicy{"InvalidPolicyDocument", 400,
                                   "The content of the form does not meet the conditions specified in the policy document."};
constexpr std::string_view kUncovered[] = {"awsaccesskeyid", "signature", "x-amz-signature", "policy", "file"};

S3Error invalid_policy(std::string_view why) { return S3Error(kInvalidPolicy, std::string("Invalid Policy: ").append(why)); }
S3Error denied(std::string_view why) { return S3Error(kAccessDenied, std::string("Invalid according to Policy: ").append(why)); }

std::string_view view(const json::string& text) { return {text.data(), text.size()}; }

// What the conditions have said so far.
struct Covered {
  std::set<std::string> fields;
  LengthRange length;
};

S3Result<std::uint64_t> parse_length(const json::value& value) {
  if (value.is_int64() && value.get_int64() >= 0) return static_cast<std::uint64_t>(value.get_int64());
  if (value.is_uint64()) return value.get_uint64();
  if (value.is_string()) {
    if (const auto number = parse_u64(view(value.get_string()))) return *number;
  }
  return invalid_policy("Invalid content-length-range: its bounds must be numbers.");
}

bool meets(std::string_view operation, std::string_view field, std::string_view actual, std::string_view wanted) {
  if (operation == "eq") return actual == wanted;
  if (field != "content-type") return actual.starts_with(wanted);
  // A list of types: each must begin so.
  const auto types = split(actual, ',');
  return std::all_of(types.begin(), types.end(), [&](std::string_view type) { return trim(type).starts_with(wanted); });
}

S3Result<> check_match(std::string_view operation, std::string_view name, std::string_view wanted,
                       const http::RequestHead& fields, Covered& covered) {
  std::string field = to_lower(name);
  if (!meets(operation, field, fields.get(field), wanted)) {
    return denied(fmt::format("Policy Condition failed: [\"{}\", \"${}\", \"{}\"]", operation, name, wanted));
  }
  covered.fields.insert(std::move(field));
  return {};
}

S3Error failed_condition(const json::array& list) {
  return denied(fmt::format("Policy Condition failed: [{}, {}, {}]", json::serialize(list[0]), json::serialize(list[1]),
                            json::serialize(list[2])));
}

// ["starts-with", "$key", "user/"] or ["content-length-range", 1, 1000].
S3Result<> check_list(const json::array& list, const http::RequestHead& fields, Covered& covered) {
  if (list.size() != 3 || !list[0].is_string())
    return invalid_policy("Invalid Condition: it must have an operation and two arguments.");
  const std::string operation = to_lower(view(list[0].get_string()));
  if (operation == "content-length-range") {
    const auto is_word = [](const json::value& bound) { return bound.is_string() && !parse_u64(view(bound.get_string())); };
    if (is_word(list[1]) || is_word(list[2])) return failed_condition(list);
    TRY(const std::uint64_t least, parse_length(list[1]));
    TRY(const std::uint64_t most, parse_length(list[2]));
    covered.length.least = std::max(covered.length.least, least);
    covered.length.most = std::min(covered.length.most, most);
    return {};
  }
  if (operation != "eq" && operation != "starts-with") return invalid_policy("Invalid Condition: unknown operation " + operation);
  if (!list[1].is_string() || !list[2].is_string()) {
    return invalid_policy("Invalid Condition: it must compare a field, whose name begins with '$', with a text.");
  }
  if (!view(list[1].get_string()).starts_with('$')) return failed_condition(list);
  return check_match(operation, view(list[1].get_string()).substr(1), view(list[2].get_string()), fields, covered);
}

S3Result<> check_condition(const json::value& condition, const http::RequestHead& fields, Covered& covered) {
  if (condition.is_array()) return check_list(condition.get_array(), fields, covered);
  const auto* simple = condition.if_object();
  if (!simple || simple->size() != 1 || !simple->begin()->value().is_string()) {
    return invalid_policy("Invalid Simple-Condition: Simple-Conditions must have exactly one property specified.");
  }
  const auto name = simple->begin()->key();
  return check_match("eq", {name.data(), name.size()}, view(simple->begin()->value().get_string()), fields, covered);
}

S3Result<> check_expiration(const json::object& policy, WallMicros now) {
  const json::value* expiration = policy.if_contains("expiration");
  if (!expiration || !expiration->is_string()) return invalid_policy("Policy missing expiration.");
  const auto until = parse_iso_date(view(expiration->get_string()));
  if (!until) return invalid_policy(fmt::format("Invalid 'expiration' value: '{}'", view(expiration->get_string())));
  if (*until <= now) return denied("Policy expired.");
  return {};
}

bool needs_condition(const http::Header& field) {
  return !field.name.starts_with("x-ignore-") &&
         std::find(std::begin(kUncovered), std::end(kUncovered), field.name) == std::end(kUncovered);
}

}  // namespace

S3Result<LengthRange> check_form_policy(std::string_view encoded, const http::RequestHead& fields, WallMicros now) {
  const auto text = base64_decode(encoded);
  if (!text || !is_valid_utf8(*text)) return invalid_policy("it is not base64 of UTF-8.");
  json::parse_options options;
  options.max_depth = kDepthMax;
  json::error_code error;
  const json::value document = json::parse(*text, error, {}, options);
  if (error || !document.is_object()) return invalid_policy("Invalid JSON.");
  const json::object& policy = document.get_object();
  TRY_OK(check_expiration(policy, now));
  const json::value* conditions = policy.if_contains("conditions");
  if (!conditions || !conditions->is_array()) return invalid_policy("Policy missing conditions.");
  Covered covered;
  for (const json::value& condition : conditions->get_array()) TRY_OK(check_condition(condition, fields, covered));
  for (const http::Header& field : fields.headers) {
    if (needs_condition(field) && !covered.fields.contains(field.name)) return denied("Extra input fields: " + field.name);
  }
  return covered.length;
}

}  // namespace gabion::gateway::s3
