// The configuration of a bucket that is served as a website: its index and error documents, and where requests are redirected.
// Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/aws/error.h"

namespace gabion::gateway::s3 {

class XmlDocument;
class XmlElement;

inline constexpr std::size_t kRoutingRulesMax = 50;

// Where to, as far as it differs from what was asked for.
struct Redirect {
  Redirect() = default;
  std::string protocol;
  std::string host;
  std::optional<std::string> key;     // in place of all of it
  std::optional<std::string> prefix;  // in place of that of the rule
  int status = 301;
};

struct RoutingRule {
  RoutingRule() = default;
  std::string prefix;  // of the keys that it is about
  int error = 0;       // the status that it is about; 0: it comes before the object is looked for
  Redirect redirect;
};

struct Website {
  Website() = default;
  std::optional<Redirect> redirect_all;  // then nothing else is set
  std::string index;                     // added to an empty key and to those that end in '/'
  std::string error;                     // key of the page for errors; empty: there is none
  std::vector<RoutingRule> rules;
};

// MalformedXML, InvalidArgument or InvalidRequest as AWS has them.
S3Result<Website> parse_website(const XmlDocument& document);

// The first rule about a key, before it is looked for (`error` 0) or after that failed; nullptr when there is none.
const RoutingRule* find_rule(const Website& website, std::string_view key, int error);
// The address that a request for `key` is sent to. `protocol` ("http") and `host` are those of the request.
std::string location(const Redirect& redirect, std::string_view key, std::string_view rule_prefix, std::string_view protocol,
                     std::string_view host);

}  // namespace gabion::gateway::s3
