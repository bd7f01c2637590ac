#include "gateway/s3/web/cors.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/aws/xml.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kMethods[] = {"GET", "PUT", "POST", "DELETE", "HEAD"};

// Whether `text` is the pattern, in which one '*' may stand for any text.
bool matches(std::string_view pattern, std::string_view text) {
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  const std::string_view head = pattern.substr(0, star), tail = pattern.substr(star + 1);
  return text.size() >= head.size() + tail.size() && text.starts_with(head) && text.ends_with(tail);
}

bool matches_any(const std::vector<std::string>& patterns, std::string_view text) {
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) { return matches(pattern, text); });
}

S3Result<> check_pattern(std::string_view element, const std::string& pattern) {
  if (std::count(pattern.begin(), pattern.end(), '*') <= 1) return {};
  return S3Error(kInvalidRequest, fmt::format("{} \"{}\" can not have more than one wildcard.", element, pattern));
}

S3Result<> add_to_rule(CorsRule& rule, const XmlElement& element) {
  std::string text(trim(element.text()));
  const std::string_view name = element.name();
  if (name == "AllowedOrigin") {
    TRY_OK(check_pattern(name, text));
    rule.origins.push_back(std::move(text));
  } else if (name == "AllowedHeader") {
    TRY_OK(check_pattern(name, text));
    rule.headers.push_back(to_lower(text));
  } else if (name == "AllowedMethod") {
    if (std::find(std::begin(kMethods), std::end(kMethods), text) == std::end(kMethods)) {
      return S3Error(kInvalidRequest, "Found unsupported HTTP method in CORS config. Unsupported method is " + text);
    }
    rule.methods.push_back(std::move(text));
  } else if (name == "ExposeHeader") {
    if (text.find('*') != std::string::npos) {
      return S3Error(kInvalidRequest, fmt::format("ExposeHeader \"{}\" contains wildcard. We currently do not support wildcard "
                                                  "for ExposeHeader.", text));
    }
    rule.exposed.push_back(std::move(text));
  } else if (name == "MaxAgeSeconds") {
    rule.max_age_seconds = parse_u64(text);
    if (!rule.max_age_seconds) return S3Error(kMalformedXML);
  } else if (name != "ID") {
    return S3Error(kMalformedXML);
  }
  return {};
}

}  // namespace

S3Result<CorsRules> parse_cors(const XmlDocument& document) {
  CorsRules out;
  for (const XmlElement& element : document.root().children()) {
    if (element.name() != "CORSRule") return S3Error(kMalformedXML);
    if (out.size() == kCorsRulesMax) {
      return S3Error(kInvalidRequest, "The number of CORS rules should not exceed allowed limit of 100 rules.");
    }
    CorsRule& rule = out.emplace_back();
    for (const XmlElement& child : element.children()) TRY_OK(add_to_rule(rule, child));
    if (rule.origins.empty() || rule.methods.empty()) return S3Error(kMalformedXML);
  }
  if (out.empty()) return S3Error(kMalformedXML);
  return out;
}

const CorsRule* find_rule(const CorsRules& rules, const CrossOriginRequest& request) {
  const auto allows = [&](const CorsRule& rule) {
    return matches_any(rule.origins, request.origin) &&
           std::find(rule.methods.begin(), rule.methods.end(), request.method) != rule.methods.end() &&
           std::all_of(request.headers.begin(), request.headers.end(),
                       [&](const std::string& header) { return matches_any(rule.headers, header); });
  };
  const auto found = std::find_if(rules.begin(), rules.end(), allows);
  return found == rules.end() ? nullptr : &*found;
}

}  // namespace gabion::gateway::s3
