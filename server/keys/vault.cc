#include "server/keys/vault.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <charconv>
#include <fstream>
#include <iterator>
#include <limits>

#include "common/encoding.h"
#include "common/net/tls.h"

namespace gabion::serve {
namespace {

constexpr Duration kTimeMax = std::chrono::seconds(10);
constexpr std::size_t kSecretMax = 4 * KiB;

Error away(std::string text) { return {Errc::unavailable, "Vault: " + std::move(text)}; }

Result<std::string> read_secret(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return away(file + " cannot be read");
  std::string text((std::istreambuf_iterator<char>(in)), {});
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  if (text.empty() || text.size() > kSecretMax) return away(file + " has no secret");
  return text;
}

// {"errors": ["permission denied"]}
std::string reason_of(const boost::json::value& answer) {
  const auto* object = answer.if_object();
  const auto* errors = object == nullptr ? nullptr : object->if_contains("errors");
  if (errors == nullptr || !errors->is_array() || errors->get_array().empty()) return "no reason given";
  const auto& first = errors->get_array().front();
  return first.is_string() ? std::string(first.get_string()) : "no reason given";
}

}  // namespace

VaultTransit::VaultTransit(VaultOptions options, gateway::http::Address address, Clock& clock)
    : options_(std::move(options)), address_(std::move(address)),
      client_(clock, net::make_web_context(options_.ca_file), kTimeMax) {}

Result<std::unique_ptr<VaultTransit>> VaultTransit::make(VaultOptions options, Clock& clock) {
  TRY(auto address, gateway::http::Address::parse(options.address));
  if (!address.secure && !address.is_loopback()) return Error(Errc::invalid, "vault.address must be https://...");
  return std::unique_ptr<VaultTransit>(new VaultTransit(std::move(options), std::move(address), clock));
}

task<Result<std::string>> VaultTransit::ask(std::string path, std::string body, std::string token, std::string section,
                                            std::string member) {
  gateway::http::Address to = address_;
  to.target = "/v1/" + path;
  gateway::http::Request request;
  request.method = body.empty() ? "GET" : "POST";
  request.headers.push_back({"Content-Type", "application/json"});
  request.headers.push_back({"X-Vault-Request", "true"});
  if (!options_.vault_namespace.empty()) request.headers.push_back({"X-Vault-Namespace", options_.vault_namespace});
  if (!token.empty()) request.headers.push_back({"X-Vault-Token", std::move(token)});
  request.body = std::move(body);
  const auto answer = co_await client_.ask(std::move(to), std::move(request));
  if (!answer) co_return away(answer.error().message);
  if (member.empty() && (answer->status == 200 || answer->status == 204)) co_return std::string();
  boost::system::error_code code;
  const boost::json::value parsed = boost::json::parse(answer->body, code);
  if (answer->status != 200 || code) co_return away(fmt::format("{} answered {}: {}", path, answer->status, reason_of(parsed)));
  const auto* found = parsed.is_object() ? parsed.get_object().if_contains(section) : nullptr;
  found = found != nullptr && found->is_object() ? found->get_object().if_contains(member) : nullptr;
  if (found != nullptr && found->is_int64()) co_return std::to_string(found->get_int64());
  if (found == nullptr || !found->is_string()) co_return away(fmt::format("the response from {} has no {}", path, member));
  co_return std::string(found->get_string());
}

task<Result<std::string>> VaultTransit::token() {
  if (!options_.token_file.empty()) co_return read_secret(options_.token_file);
  boost::json::object login;
  CO_TRY(login["role_id"], read_secret(options_.role_id_file));
  CO_TRY(login["secret_id"], read_secret(options_.secret_id_file));
  std::string body = boost::json::serialize(login);
  co_return co_await ask("auth/approle/login", std::move(body), "", "auth", "client_token");
}

task<Result<std::string>> VaultTransit::wrap(std::string secret) {
  CO_TRY(std::string who, co_await token());
  boost::json::object question;
  question["plaintext"] = base64_encode(as_bytes(secret));
  std::string body = boost::json::serialize(question);
  std::string path = fmt::format("{}/encrypt/{}", options_.mount, options_.key);
  co_return co_await ask(std::move(path), std::move(body), std::move(who), "data", "ciphertext");
}

task<Result<std::string>> VaultTransit::unwrap(std::string wrapped) {
  CO_TRY(std::string who, co_await token());
  boost::json::object question;
  question["ciphertext"] = std::move(wrapped);
  std::string body = boost::json::serialize(question);
  std::string path = fmt::format("{}/decrypt/{}", options_.mount, options_.key);
  CO_TRY(const std::string text, co_await ask(std::move(path), std::move(body), std::move(who), "data", "plaintext"));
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
  CO_TRY(std::string who, co_await token());
  std::string path = fmt::format("{}/keys/{}", options_.mount, options_.key);
  CO_TRY(const std::string digits, co_await ask(std::move(path), "", std::move(who), "data", "min_available_version"));
  std::uint32_t version = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), version);
  co_return version;
}

task<Result<void>> VaultTransit::change_key(std::string action, std::string body) {
  CO_TRY(std::string who, co_await token());
  std::string path = fmt::format("{}/keys/{}/{}", options_.mount, options_.key, action);
  CO_CHECK(co_await ask(std::move(path), std::move(body), std::move(who), "", ""));
  co_return Result<void>();
}

task<Result<void>> VaultTransit::rotate() { return change_key("rotate", "{}"); }

// Vault trims only what is barred.
task<Result<void>> VaultTransit::trim(std::uint32_t oldest) {
  std::string bar = fmt::format(R"({{"min_decryption_version":{0},"min_encryption_version":{0}}})", oldest);
  CO_CHECK(co_await change_key("config", std::move(bar)));
  co_return co_await change_key("trim", fmt::format(R"({{"min_available_version":{}}})", oldest));
}

}  // namespace gabion::serve
