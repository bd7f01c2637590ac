// The rules by which a bucket lets pages of other sites send requests from a browser and read the answers. Pure.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ManageCorsUsing.html,
// https://fetch.spec.whatwg.org/#http-cors-protocol
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/aws/error.h"

namespace gabion::gateway::s3 {

class XmlDocument;

struct CorsRule {
  CorsRule() = default;
  std::vector<std::string> origins;  // "https://*.example.com": at most one '*', which stands for any text
  std::vector<std::string> methods;
  std::vector<std::string> headers;  // in lower case; with '*' as in origins
  std::vector<std::string> exposed;  // headers of the answer that scripts may read
  std::optional<std::uint64_t> max_age_seconds;
};
using CorsRules = std::vector<CorsRule>;

inline constexpr std::size_t kCorsRulesMax = 100;

// A CORSConfiguration. MalformedXML, or InvalidRequest for what a rule cannot say.
S3Result<CorsRules> parse_cors(const XmlDocument& document);

// What a browser asks for.
struct CrossOriginRequest {
  std::string_view origin;
  std::string_view method;
  std::vector<std::string> headers = {};  // in lower case; of preflight requests alone
};
// The first rule that allows it, or nullptr.
const CorsRule* find_rule(const CorsRules& rules, const CrossOriginRequest& request);

}  // namespace gabion::gateway::s3
