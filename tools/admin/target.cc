#include "tools/admin/target.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
#include <optional>
#include <tuple>
#include <utility>

#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "tools/admin/contexts.h"

namespace gabion::admin {
namespace {

constexpr const char* kCredentialsAdvice =
    "set GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY or their _FILE forms, use a context (gabion admin context add), or "
    "run this on the server with sudo or as its user, with --config if its configuration is not /etc/gabion/gabion.toml";

std::string variable_text(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  const std::string_view text = value == nullptr ? "" : value;
  return std::string(text.substr(0, text.find_last_not_of("\r\n") + 1));
}

bool has_root_variables() {
  for (const std::string name : {"GABION_ROOT_ACCESS_KEY", "GABION_ROOT_SECRET_KEY"}) {
    if (!variable_text(name).empty() || !variable_text(name + "_FILE").empty()) return true;
  }
  return false;
}

Result<std::string> key_of_variables(const std::string& own, const std::string& aws) {
  if (!variable_text(own).empty()) return variable_text(own);
  const std::string file = variable_text(own + "_FILE");
  if (file.empty()) return variable_text(aws);
  auto secret = read_secret_file(file);
  if (!secret) return secret.error().within(fmt::format("{}_FILE", own)).as(Errc::denied);
  return secret;
}

bool is_this_machine(const bench::Endpoint& endpoint) {
  const bool is_loopback =
      endpoint.host.starts_with("127.") && endpoint.host.find_first_not_of("0123456789.") == std::string::npos;
  return is_loopback || endpoint.host == "localhost" || endpoint.host == "::1";
}

std::uint16_t port_of(const bench::Endpoint& endpoint) {
  return static_cast<std::uint16_t>(parse_u64(endpoint.port).value_or(0));
}

// With an address or a CA that the user has named, what a CA vouches for is accepted too.
void trust_own_certificate(Target& target, const TargetWish& wish, const Machine& machine, bool is_named) {
  if (!target.endpoint.secure || target.trust.insecure) return;
  if (is_named && !target.has_local_credentials) {
    const auto local = admin_endpoint(machine.endpoint(wish.config));
    if (!local || local->authority != target.endpoint.authority) return;
  }
  target.own.pins = [pins = machine.pins, config = wish.config, host = target.endpoint.host, port = port_of(target.endpoint)] {
    return pins(config, host, port);
  };
  target.own.is_required = !is_named && target.trust.ca_file.empty();
}

Result<void> use_local_credentials(Target& target, const TargetWish& wish, const Machine& machine) {
  Result<std::pair<std::string, std::string>> keys = Error(Errc::not_found, "");
  if (wish.endpoint.empty() || !wish.config.empty() || is_this_machine(target.endpoint)) {
    keys = machine.credentials(wish.config, port_of(target.endpoint));
  }
  if (!keys && keys.error().code == Errc::conflict) return keys.error().as(Errc::denied);
  if (!keys && keys.error().cause().error_number == EACCES) {
    return Error(Errc::denied,
                 fmt::format("no credentials ({}); run this command with sudo, or as the server's user", keys.error().message));
  }
  if (!keys) {
    const std::string cause = keys.error().code == Errc::not_found ? "" : fmt::format(" ({})", keys.error().message);
    return Error(Errc::denied, fmt::format("no credentials{}; {}", cause, kCredentialsAdvice));
  }
  std::tie(target.credentials.access_key, target.credentials.secret_key) = *keys;
  target.credentials.session_token.clear();
  target.source = "the local server's files";
  target.has_local_credentials = true;
  return {};
}

}  // namespace

std::string with_scheme(const std::string& endpoint) {
  return (endpoint.find("://") == std::string::npos ? "http://" : "") + std::string(strip(endpoint));
}

Result<bench::Endpoint> admin_endpoint(const std::string& endpoint) {
  auto parsed = bench::parse_endpoint(with_scheme(endpoint));
  if (parsed && endpoint.find(':') != std::string::npos) return parsed;
  return Error(Errc::invalid, "'" + endpoint + "' is not a valid endpoint; use http://HOST:PORT or https://HOST:PORT");
}

Result<bench::Credentials> credentials_of_variables() {
  bench::Credentials credentials;
  TRY(credentials.access_key, key_of_variables("GABION_ROOT_ACCESS_KEY", "AWS_ACCESS_KEY_ID"));
  TRY(credentials.secret_key, key_of_variables("GABION_ROOT_SECRET_KEY", "AWS_SECRET_ACCESS_KEY"));
  if (credentials.access_key.starts_with("ASIA")) credentials.session_token = variable_text("AWS_SESSION_TOKEN");
  return credentials;
}

Result<Target> find_target(const TargetWish& wish, const Machine& machine) {
  Target target;
  target.trust = wish.trust;
  std::optional<NamedContext> context;
  if (!wish.context.empty() || !has_root_variables()) {
    TRY(context, find_context(wish.context));
  }
  std::string endpoint = wish.endpoint;
  if (endpoint.empty()) endpoint = context ? context->endpoint : machine.endpoint(wish.config);
  TRY(target.endpoint, admin_endpoint(endpoint.empty() ? kDefaultEndpoint : endpoint));
  if (context) {
    target.credentials.access_key = context->access_key;
    target.credentials.secret_key = context->secret_key;
    if (target.trust.ca_file.empty()) target.trust.ca_file = context->ca_file;
    if (context->insecure && wish.endpoint.empty()) target.trust.insecure = true;
    target.source = "the context " + context->name;
  } else {
    TRY(target.credentials, credentials_of_variables());
    target.source = has_root_variables() ? "the GABION_ROOT_* variables" : "the AWS_* variables";
    const bool is_partial = target.credentials.access_key.empty() || target.credentials.secret_key.empty();
    if (is_partial && has_root_variables()) {
      return Error(Errc::denied, "no credentials: GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY must be set together");
    }
    if (is_partial) {
      TRY_OK(use_local_credentials(target, wish, machine));
    } else if (wish.aws_key_is_foreign && !has_root_variables() && !use_local_credentials(target, wish, machine)) {
      target.source += fmt::format(", which hold the repository's key; for this cluster, {}", kCredentialsAdvice);
    } else if (!wish.aws_key_is_foreign && !has_root_variables()) {
      target.source += "; on the server itself, unset AWS_ACCESS_KEY_ID to use its root credentials";
    }
  }
  trust_own_certificate(target, wish, machine, !wish.endpoint.empty() || context.has_value());
  target.credentials.region = "us-east-1";
  return target;
}

}  // namespace gabion::admin
