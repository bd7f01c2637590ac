#include "gateway/brokers/target.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::brokers {
namespace {

constexpr std::size_t kUrlBytesMax = 4096, kHostsMax = 16, kTopicBytesMax = 249, kNameBytesMax = 255;

struct Scheme {
  std::string_view name, kind;
  int port;
};
constexpr Scheme kSchemes[] = {{"kafka", "kafka", 9092},   {"kafka+tls", "kafka", 9093}, {"nats", "nats", 4222},
                               {"nats+tls", "nats", 4222}, {"amqp", "amqp", 5672},       {"amqps", "amqp", 5671}};

struct Parameter {
  std::string_view name, kind;  // no kind: of all
  std::string Target::* value;
};
constexpr Parameter kParameters[] = {
    {"password_file", "", &Target::password_file}, {"cert_file", "", &Target::cert_file},
    {"key_file", "", &Target::key_file},           {"sasl", "kafka", &Target::sasl},
    {"token_file", "nats", &Target::token_file},   {"credentials_file", "nats", &Target::credentials_file},
    {"exchange", "amqp", &Target::exchange},       {"routing_key", "amqp", &Target::routing_key}};

Error bad_url(std::string why) { return {Errc::invalid, std::move(why)}; }

// Removes the text up to and including the separator, and returns it without the separator.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), first.size() + separator.size()));
  return first;
}

Result<std::string> decode_part(std::string_view text) {
  auto out = percent_decode(text, Plus::literal);
  if (out && is_valid_utf8(*out) && std::ranges::none_of(*out, [](unsigned char c) { return c < ' '; })) return *std::move(out);
  return bad_url("the URL has a control character, invalid UTF-8, or a % without two hexadecimal digits");
}

Result<void> add_hosts(std::string_view list, int default_port, Target& target) {
  for (const std::string_view host : split(list, ',')) {
    const bool has_port = !host.ends_with(']') && host.find(':') != host.npos;
    auto address =
        http::Address::parse(has_port ? fmt::format("tcp://{}", host) : fmt::format("tcp://{}:{}", host, default_port), {"tcp"});
    if (!address) return bad_url(fmt::format("host {} is not HOST or HOST:PORT", target.hosts.size() + 1));
    target.hosts.push_back(*std::move(address));
  }
  if (target.hosts.empty() || target.hosts.size() > kHostsMax) return bad_url(fmt::format("name 1 to {} hosts", kHostsMax));
  return {};
}

Result<void> add_parameter(std::string_view text, Target& target) {
  const std::string_view name = take_until(text, "=");
  std::string known;
  for (const Parameter& parameter : kParameters) {
    if (!parameter.kind.empty() && parameter.kind != target.kind) continue;
    known.append(known.empty() ? "" : ", ").append(parameter.name);
    if (parameter.name != name) continue;
    if (text.empty() || !(target.*parameter.value).empty()) return bad_url(fmt::format("{} needs exactly one value", name));
    TRY(target.*parameter.value, decode_part(text));
    return {};
  }
  return bad_url(fmt::format("unknown parameter '{}'; {} has {}", name, target.kind, known));
}

Result<void> check_authentication(const Target& target) {
  if (target.user.empty() != target.password_file.empty()) return bad_url("USER@ and password_file need each other");
  if (target.cert_file.empty() != target.key_file.empty()) return bad_url("cert_file and key_file need each other");
  if (!target.cert_file.empty() && !target.tls) return bad_url("cert_file needs kafka+tls://, nats+tls:// or amqps://");
  if (target.user.empty() + target.token_file.empty() + target.credentials_file.empty() < 2) {
    return bad_url("use only one of password_file, token_file and credentials_file");
  }
  if (target.kind == "amqp" && target.user.empty() && target.cert_file.empty()) {
    return bad_url("AMQP needs USER@ and password_file, or a client certificate");
  }
  if (target.sasl.empty()) return {};
  if (target.user.empty()) return bad_url("sasl needs USER@ and password_file");
  if (target.sasl == "PLAIN" || target.sasl == "SCRAM-SHA-256" || target.sasl == "SCRAM-SHA-512") return {};
  return bad_url("sasl must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
}

Result<void> check_destination(const Target& target) {
  const std::string& path = target.path;
  if (target.kind == "kafka") {
    const bool clean = to_lower(path).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == path.npos;
    if (clean && !path.empty() && path.size() <= kTopicBytesMax) return {};
    return bad_url(fmt::format("the path must be a topic of 1 to {} letters, digits, '.', '_' and '-'", kTopicBytesMax));
  }
  if (std::max({path.size(), target.exchange.size(), target.routing_key.size()}) > kNameBytesMax) {
    return bad_url(fmt::format("a subject, virtual host, exchange or routing key has at most {} bytes", kNameBytesMax));
  }
  if (target.kind == "nats" && (path.find_first_of(" *>") != path.npos || ("." + path + ".").find("..") != path.npos)) {
    return bad_url("the path must be a subject without spaces, wildcards or empty parts");
  }
  if (target.kind == "amqp" && target.exchange.empty() && target.routing_key.empty()) {
    return bad_url("AMQP needs exchange or routing_key; the path is the virtual host");
  }
  return {};
}

}  // namespace

Result<Target> parse_target(std::string_view url) {
  if (url.size() > kUrlBytesMax) return bad_url(fmt::format("the URL has more than {} bytes", kUrlBytesMax));
  const auto* const scheme = std::ranges::find(kSchemes, take_until(url, "://"), &Scheme::name);
  if (scheme == std::end(kSchemes)) {
    return bad_url("the URL must begin with kafka://, kafka+tls://, nats://, nats+tls://, amqp:// or amqps://");
  }
  Target target;
  target.kind = scheme->kind;
  target.tls = scheme->name != scheme->kind;
  std::string_view path = take_until(url, "?");
  std::string_view hosts = take_until(path, "/");
  if (hosts.find('@') != hosts.npos) {
    const std::string_view user = take_until(hosts, "@");
    if (user.find(':') != user.npos) return bad_url("put the password in a file, and name it with ?password_file=FILE");
    TRY(target.user, decode_part(user));
  }
  TRY_OK(add_hosts(hosts, scheme->port, target));
  TRY(target.path, decode_part(path));
  while (!url.empty()) TRY_OK(add_parameter(take_until(url, "&"), target));
  TRY_OK(check_authentication(target));
  TRY_OK(check_destination(target));
  return target;
}

}  // namespace gabion::gateway::brokers
