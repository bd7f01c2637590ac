#include "server/keys/vault.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <limits>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "common/text_file.h"
#include "gateway/http/address.h"

namespace gabion::serve {
namespace {

constexpr Duration kTimeMax = std::chrono::seconds(10);
constexpr unsigned kStandbyRedirects = 2;
constexpr std::uint64_t kTokenSecondsMax = 100ull * 365 * 86400;

Error away(std::string text) { return {Errc::unavailable, "Vault: " + std::move(text)}; }

Result<std::string> read_secret(const std::string& file) {
  auto secret = read_secret_file(file);
  return secret ? std::move(secret) : away(secret.error().message);
}

// {"errors": ["permission denied"]}
std::string reason_of(const boost::json::object& answer) {
  const auto* errors = answer.if_contains("errors");
  if (errors == nullptr || !errors->is_array() || errors->get_array().empty()) return "no reason given";
  const auto& first = errors->get_array().front();
  return first.is_string() ? std::string(first.get_string()) : "no reason given";
}

}  // namespace

VaultTransit::VaultTransit(VaultOptions options, std::string api, Clock& clock)
    : options_(std::move(options)), api_(std::move(api)), pause_(options_.drives, clock), client_(clock, options_.tls) {}

Result<std::unique_ptr<VaultTransit>> VaultTransit::make(VaultOptions options, Clock& clock) {
  TRY(auto address, gateway::http::Address::parse(options.address));
  if (!address.secure && !address.is_loopback()) return Error(Errc::invalid, "vault.address must be https://...");
  // A path leads through a reverse proxy, unless it is Vault's own, of its API or as a browser shows it.
  std::string& path = address.target;
  path.resize(std::min(path.find('?'), path.size()));
  if (!path.ends_with('/')) path += '/';
  path.resize(std::min({path.find("/v1/"), path.find("/ui/"), path.size() - 1}));
  path += "/v1/";
  return std::unique_ptr<VaultTransit>(new VaultTransit(std::move(options), address.url(), clock));
}

Error VaultTransit::Reply::error() const { return away(fmt::format("{} answered {}: {}", path, status, reason_of(body))); }

Result<std::string> VaultTransit::Reply::member(std::string_view section, std::string_view name) const {
  if (!ok()) return error();
  const auto* found = body.if_contains(section);
  found = found != nullptr && found->is_object() ? found->get_object().if_contains(name) : nullptr;
  if (found != nullptr && found->is_int64()) return std::to_string(found->get_int64());
  if (found == nullptr || !found->is_string()) return away(fmt::format("the response from {} has no {}", path, name));
  return std::string(found->get_string());
}

task<Result<VaultTransit::Reply>> VaultTransit::send(std::string path, std::string body, std::string token) {
  curl::Request request;
  request.method = body.empty() ? "GET" : "POST";
  request.url = api_ + path;
  request.time = kTimeMax;
  request.redirects = kStandbyRedirects;
  request.stopping = [this] { return cancelled_.load(); };
  request.headers.push_back({"Content-Type", "application/json"});
  request.headers.push_back({"X-Vault-Request", "true"});
  if (!options_.vault_namespace.empty()) request.headers.push_back({"X-Vault-Namespace", options_.vault_namespace});
  if (!token.empty()) request.headers.push_back({"X-Vault-Token", std::move(token)});
  request.body = std::move(body);
  const auto response = co_await client_.fetch(std::move(request));
  if (!response) co_return away(response.error().message);
  Reply reply;
  reply.path = std::move(path);
  reply.status = response->status;
  boost::system::error_code code;
  boost::json::value parsed = boost::json::parse(response->body, code);
  if (!code && parsed.is_object()) reply.body = std::move(parsed.get_object());
  co_return reply;
}

// --- Who asks ---

std::string VaultTransit::credentials_digest() const {
  std::string all;
  for (const std::string* const file : {&options_.token_file, &options_.role_id_file, &options_.secret_id_file}) {
    const auto secret = file->empty() ? Result<std::string>("") : read_secret_file(*file);
    all += (secret ? *secret : "") + "\n";
  }
  return sha256(as_bytes(all));
}

void VaultTransit::forget_login() {
  const std::lock_guard lock(mutex_);
  login_.token.clear();
}

task<Result<std::string>> VaultTransit::log_in() {
  boost::json::object login;
  CO_TRY(login["role_id"], read_secret(options_.role_id_file));
  CO_TRY(login["secret_id"], read_secret(options_.secret_id_file));
  std::string path = fmt::format("auth/{}/login", options_.approle_mount), body = boost::json::serialize(login);
  const std::string all = fmt::format("{}{}\n{}\n{}", api_, path, options_.vault_namespace, body);
  const std::string digest = hex_encode(as_bytes(sha256(as_bytes(all))));
  {
    const std::lock_guard lock(mutex_);
    if (auto reason = pause_.check(digest)) co_return Error(Errc::unavailable, *std::move(reason));
  }
  CO_TRY(const Reply reply, co_await send(std::move(path), std::move(body), ""));
  const std::lock_guard lock(mutex_);
  if (reply.status == 400 || reply.status == 403) {
    co_return Error(Errc::unavailable, pause_.note_refusal(digest, reply.error().message, reply.status == 403));
  }
  CO_TRY(login_.token, reply.member("auth", "client_token"));
  pause_.note_success();
  co_return login_.token;
}

task<Result<VaultTransit::Reply>> VaultTransit::ask(std::string path, std::string body) {
  std::string token;
  if (!options_.token_file.empty()) {
    CO_TRY(token, read_secret(options_.token_file));
    co_return co_await send(std::move(path), std::move(body), std::move(token));
  }
  {
    const std::string credentials = credentials_digest();
    const std::lock_guard lock(mutex_);
    if (login_.credentials != credentials) login_ = Login();
    login_.credentials = credentials;
    token = login_.token;
  }
  if (!token.empty()) {
    CO_TRY(Reply reply, co_await send(path, body, std::move(token)));
    if (reply.status != 403) co_return reply;
    forget_login();  // it may have expired
  }
  CO_TRY(token, co_await log_in());
  co_return co_await send(std::move(path), std::move(body), std::move(token));
}

task<Result<std::optional<Duration>>> VaultTransit::renew_token() {
  if (options_.token_file.empty()) co_return std::optional<Duration>();
  CO_TRY(Reply reply, co_await ask("auth/token/renew-self", "{}"));
  const bool is_renewable = reply.status != 400;
  if (!is_renewable) {
    CO_TRY(reply, co_await ask("auth/token/lookup-self", ""));
  }
  CO_TRY(const std::string digits, is_renewable ? reply.member("auth", "lease_duration") : reply.member("data", "ttl"));
  const std::uint64_t seconds = std::min(parse_u64(digits).value_or(0), kTokenSecondsMax);
  // In its last second a token has 0 left too.
  if (seconds == 0 && !is_renewable && !reply.member("data", "expire_time")) co_return std::optional<Duration>();
  co_return std::optional<Duration>(std::chrono::seconds(seconds));
}

// --- The transit engine ---

task<Result<std::string>> VaultTransit::wrap(std::string secret) {
  boost::json::object question;
  question["plaintext"] = base64_encode(as_bytes(secret));
  std::string path = fmt::format("{}/encrypt/{}", options_.mount, options_.key), body = boost::json::serialize(question);
  CO_TRY(const Reply reply, co_await ask(std::move(path), std::move(body)));
  co_return reply.member("data", "ciphertext");
}

task<Result<std::string>> VaultTransit::unwrap(std::string wrapped) {
  boost::json::object question;
  question["ciphertext"] = std::move(wrapped);
  std::string path = fmt::format("{}/decrypt/{}", options_.mount, options_.key), body = boost::json::serialize(question);
  CO_TRY(const Reply reply, co_await ask(std::move(path), std::move(body)));
  CO_TRY(const std::string text, reply.member("data", "plaintext"));
  auto secret = base64_decode(text);
  if (!secret) co_return away("the decrypted value is not base64");
  co_return *std::move(secret);
}

std::string VaultTransit::key_url() const {
  const std::string space = options_.vault_namespace.empty() ? "" : options_.vault_namespace + "/";
  return fmt::format("{}/v1/{}{}/keys/{}", options_.address, space, options_.mount, options_.key);
}

std::uint32_t VaultTransit::version_of(std::string_view wrapped) {
  constexpr std::string_view kBefore = "vault:v";
  std::uint32_t version = std::numeric_limits<std::uint32_t>::max();
  if (wrapped.starts_with(kBefore)) std::from_chars(wrapped.data() + kBefore.size(), wrapped.data() + wrapped.size(), version);
  return version;
}

task<Result<std::uint32_t>> VaultTransit::oldest_version() {
  std::string path = fmt::format("{}/keys/{}", options_.mount, options_.key);
  CO_TRY(const Reply reply, co_await ask(std::move(path), ""));
  CO_TRY(const std::string digits, reply.member("data", "min_available_version"));
  std::uint32_t version = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), version);
  co_return version;
}

task<Result<void>> VaultTransit::change_key(std::string action, std::string body) {
  std::string path = fmt::format("{}/keys/{}/{}", options_.mount, options_.key, action);
  CO_TRY(const Reply reply, co_await ask(std::move(path), std::move(body)));
  co_return reply.ok() ? Result<void>() : reply.error();
}

task<Result<void>> VaultTransit::rotate() { return change_key("rotate", "{}"); }

// Vault trims only what is barred.
task<Result<void>> VaultTransit::trim(std::uint32_t oldest) {
  std::string bar = fmt::format(R"({{"min_decryption_version":{0},"min_encryption_version":{0}}})", oldest);
  CO_CHECK(co_await change_key("config", std::move(bar)));
  co_return co_await change_key("trim", fmt::format(R"({{"min_available_version":{}}})", oldest));
}

}  // namespace gabion::serve
