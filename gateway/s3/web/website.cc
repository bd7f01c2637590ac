#include "gateway/s3/web/website.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml.h"

namespace gabion::gateway::s3 {
namespace {

S3Result<std::string> parse_protocol(const XmlElement& parent) {
  std::string out = parent.child("Protocol").exists() ? parent.child("Protocol").text() : std::string();
  if (out.empty() || out == "http" || out == "https") return out;
  return S3Error(kInvalidRequest, "Invalid protocol, protocol can be http or https. If not defined the protocol will be selected "
                                  "automatically.");
}

std::optional<std::string> text_of(const XmlElement& parent, std::string_view name) {
  const XmlElement child = parent.child(name);
  return child.exists() ? std::optional(child.text()) : std::nullopt;
}

// An HTTP status between two, or what `otherwise` is when the element is absent.
S3Result<int> parse_status(const XmlElement& parent, std::string_view name, int least, int most, int otherwise) {
  const auto text = text_of(parent, name);
  if (!text) return otherwise;
  const auto status = parse_u64(trim(*text));
  if (status && *status >= static_cast<std::uint64_t>(least) && *status <= static_cast<std::uint64_t>(most)) {
    return static_cast<int>(*status);
  }
  return S3Error(kInvalidRequest, "The value of " + std::string(name) + " is not valid: " + *text);
}

S3Result<Redirect> parse_redirect(const XmlElement& element) {
  Redirect out;
  if (element.children().empty()) return S3Error(kMalformedXML);
  TRY(out.protocol, parse_protocol(element));
  out.host = text_of(element, "HostName").value_or("");
  out.key = text_of(element, "ReplaceKeyWith");
  out.prefix = text_of(element, "ReplaceKeyPrefixWith");
  if (out.key && out.prefix) {
    return S3Error(kInvalidRequest, "You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
  }
  TRY(out.status, parse_status(element, "HttpRedirectCode", 301, 399, out.status));
  return out;
}

S3Result<RoutingRule> parse_routing_rule(const XmlElement& element) {
  RoutingRule out;
  if (element.name() != "RoutingRule" || !element.child("Redirect").exists()) return S3Error(kMalformedXML);
  TRY(out.redirect, parse_redirect(element.child("Redirect")));
  const XmlElement condition = element.child("Condition");
  if (!condition.exists()) return out;
  if (condition.children().empty()) {
    return S3Error(kInvalidRequest, "Condition cannot be empty. To redirect all requests without a condition, the condition "
                                    "element shouldn't be present.");
  }
  out.prefix = text_of(condition, "KeyPrefixEquals").value_or("");
  TRY(out.error, parse_status(condition, "HttpErrorCodeReturnedEquals", 400, 599, 0));
  return out;
}

S3Result<Website> parse_redirect_all(const XmlElement& root) {
  Website out;
  const XmlElement all = root.child("RedirectAllRequestsTo");
  if (root.children().size() > 1) {
    return invalid_argument(
        "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
        "RedirectAllRequestsTo", "not null");
  }
  out.redirect_all.emplace();
  out.redirect_all->host = text_of(all, "HostName").value_or("");
  if (out.redirect_all->host.empty()) return S3Error(kMalformedXML);
  TRY(out.redirect_all->protocol, parse_protocol(all));
  return out;
}

}  // namespace

S3Result<Website> parse_website(const XmlDocument& document) {
  const XmlElement root = document.root();
  if (root.child("RedirectAllRequestsTo").exists()) return parse_redirect_all(root);
  Website out;
  const XmlElement index = root.child("IndexDocument");
  if (!index.exists()) {
    return invalid_argument(
        "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty",
        "IndexDocument", "null");
  }
  out.index = text_of(index, "Suffix").value_or("");
  if (out.index.empty() || out.index.find('/') != std::string::npos) {
    return invalid_argument("The IndexDocument Suffix is not well formed", "IndexDocument", out.index);
  }
  if (const XmlElement error = root.child("ErrorDocument"); error.exists()) {
    out.error = text_of(error, "Key").value_or("");
    if (out.error.empty()) return S3Error(kMalformedXML);
  }
  const XmlElement rules = root.child("RoutingRules");
  if (!rules.exists()) return out;
  for (const XmlElement& element : rules.children()) {
    if (out.rules.size() == kRoutingRulesMax) {
      return S3Error(kInvalidRequest, "There can be at most 50 routing rules in a website configuration.");
    }
    TRY(auto rule, parse_routing_rule(element));
    out.rules.push_back(std::move(rule));
  }
  if (out.rules.empty()) return S3Error(kMalformedXML);
  return out;
}

const RoutingRule* find_rule(const Website& website, std::string_view key, int error) {
  const auto found = std::find_if(website.rules.begin(), website.rules.end(), [&](const RoutingRule& rule) {
    return rule.error == error && key.starts_with(rule.prefix);
  });
  return found == website.rules.end() ? nullptr : &*found;
}

std::string location(const Redirect& redirect, std::string_view key, std::string_view rule_prefix, std::string_view protocol,
                     std::string_view host) {
  std::string out(redirect.protocol.empty() ? protocol : std::string_view(redirect.protocol));
  out.append("://").append(redirect.host.empty() ? host : std::string_view(redirect.host)).append("/");
  // What the owner wrote is an address already, perhaps with a '?' or '#'.
  if (redirect.key) return out.append(*redirect.key);
  if (redirect.prefix) {
    out.append(*redirect.prefix);
    key.remove_prefix(rule_prefix.size());
  }
  percent_append(out, key, Slash::keep);
  return out;
}

}  // namespace gabion::gateway::s3
