#include "gateway/iam_api/facts.h"

#include "common/text.h"
#include "gateway/http/claimed_client.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr WallMicros kSecond = 1'000'000;

policy::Values one(std::string value) {
  policy::Values values;
  values.push_back(std::move(value));
  return values;
}

policy::Values one(bool value) { return one(std::string(value ? "true" : "false")); }

policy::Values header(const http::RequestHead& head, std::string_view name) {
  const std::string* value = head.find(name);
  return value ? one(*value) : policy::Values();
}

// "192.0.2.7" of "192.0.2.7:50312", "2001:db8::1" of "[2001:db8::1]:50312".
std::string address_of(std::string_view peer) {
  std::string_view host = peer.substr(0, peer.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return std::string(host);
}

}  // namespace

policy::Values RequestFacts::find(std::string_view key) const {
  if (key == "aws:currenttime") return one(iso_date(now_));
  if (key == "aws:epochtime") return one(std::to_string(now_ / kSecond));
  if (key == "aws:securetransport") {
    head_.note_policy_use("aws:SecureTransport");
    return one(head_.encrypted);
  }
  if (key == "aws:sourceip") {
    head_.note_policy_use("aws:SourceIp");
    // Behind an edge cache that is no trusted proxy, the client's address is unknown.
    const std::string named = http::edge_client(head_), own = address_of(head_.peer);
    return one(named.empty() || address_of(named) == own ? own : std::string("0.0.0.0"));
  }
  if (key == "aws:useragent") return header(head_, "user-agent");
  if (key == "aws:referer") return header(head_, "referer");
  return caller_ ? find_caller_fact(*caller_, access_key_, key, now_) : policy::Values();
}

}  // namespace gabion::gateway::iam::api
