#include "gateway/swift/auth/sign_in.h"

#include "common/text.h"
#include "gateway/http/parsed_body.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/auth/keystone_documents.h"
#include "gateway/swift/web/front.h"
#include "gateway/swift/web/target.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::size_t kTokenRequestMax = 16 * KiB;
constexpr std::string_view kKeystoneJson = "application/json";

std::string_view either_header(const http::RequestHead& head, std::string_view first, std::string_view second) {
  const std::string_view value = head.get(first);
  return value.empty() ? head.get(second) : value;
}

bool is_at_or_below(std::string_view path, std::string_view root) {
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

// The account of /v1/ACCOUNT/auth or /auth/v1/ACCOUNT/auth; otherwise empty.
std::string_view account_in_path(std::string_view path) {
  if (path.starts_with("/auth/")) path.remove_prefix(5);
  if (!path.starts_with("/v1/") || !path.ends_with("/auth")) return {};
  const auto segments = split(path, '/');
  return segments.size() == 4 ? segments[2] : std::string_view();
}

bool is_get_or_head(const http::RequestHead& head) { return head.method == "GET" || head.method == "HEAD"; }

// Also one that has no active key.
bool names_user(const iam::Directory& directory, std::string_view user) {
  const auto colon = user.find(':');
  const iam::TenantPtr tenant = colon == std::string_view::npos ? nullptr : directory.tenant(user.substr(0, colon));
  return tenant && (user.substr(colon + 1) == "root" || tenant->data().users.find(user.substr(colon + 1)) != nullptr);
}

Error wrong_credentials() { return {Errc::denied, "The user or the secret key is wrong."}; }

int sign_in_status(Errc code) {
  if (code == Errc::not_found) return 404;
  return code == Errc::conflict ? 429 : front::status_of(code);
}

}  // namespace

// "auth" is a legal bucket name, so only the credential headers make such a request Swift's.
http::Route::Match SignIn::match(const http::RequestHead& head) const {
  const std::string_view path = head.path();
  // With a token, /v1/ACCOUNT/auth is a container.
  const bool has_v1_path =
      is_at_or_below(path, "/auth") || path == "/v1.0" || (!account_in_path(path).empty() && token_of(head).empty());
  const bool is_v1 = has_v1_path && head.find("authorization") == nullptr &&
                     (head.find("x-auth-user") != nullptr || head.find("x-storage-user") != nullptr ||
                      head.find("x-auth-key") != nullptr || head.find("x-storage-pass") != nullptr);
  if ((!is_v1 && !is_at_or_below(path, "/v3")) || front::may_be_s3_key(head)) return Match::no;
  return site_.names_bucket(head.get("host")) || site_.remap(head.get("host")) ? Match::no : Match::yes;
}

task<void> SignIn::handle(http::Exchange& exchange) {
  const bool is_v3 = is_at_or_below(exchange.head().path(), "/v3");
  front::Responder responder(site_, exchange, is_v3 ? "Identity" : "SignIn");
  exchange.set_header("Cache-Control", "no-store");
  const Result<void> served = co_await (is_v3 ? serve_v3(responder) : serve_v1(responder));
  if (served) co_return;
  const int status = served.error().is(iam::kSuspended) ? 403 : sign_in_status(served.error().code);
  if (status == 429)
    exchange.set_header("Retry-After", std::to_string(std::chrono::seconds(iam::SignInThrottle::kPause).count()));
  if (is_v3) {
    co_await responder.respond(status, kKeystoneJson, keystone_error_document(status, served.error().message));
  } else {
    co_await responder.refuse(status, served.error().message);
  }
}

// conflict: the caller is throttled.
task<Result<Token>> SignIn::check_secret(front::Responder& responder, std::string user, std::string secret) {
  const std::string& peer = responder.exchange.head().peer;
  const std::vector<std::string> keys = tokens_.keys_of(user);
  // An unknown name stays out of the audit log, as it may be a secret that was typed into the wrong field.
  if (!keys.empty() || names_user(tokens_.directory(), user)) responder.detail = "user=" + user.substr(0, 256);
  // A new access key ends a lockout.
  std::string guessed = user;
  for (const std::string& key : keys) guessed.append(" ").append(key);
  const Error throttled(Errc::conflict, "Too many failed sign-ins. Try again in five minutes.");
  if (throttle_.is_blocked(peer, guessed)) co_return throttled;
  // The key may have been created or disabled at another node just now.
  if (!co_await tokens_.directory().catch_up(site_.with_deadline(responder.exchange.context()))) {
    co_return Error(Errc::unavailable, "Account data is temporarily unavailable. Please try again.");
  }
  if (throttle_.is_blocked(peer, guessed)) co_return throttled;  // by guesses that were sent in parallel
  auto token = tokens_.sign_in(user, secret);
  if (!token) {
    throttle_.note_failure(peer, guessed, secret);
    co_return wrong_credentials();
  }
  throttle_.note_success(peer, guessed);
  responder.set_caller(token->identity, token->access_key);
  if (token->identity->suspended) co_return iam::account_suspended();
  co_return *std::move(token);
}

task<Result<Token>> SignIn::check_token(front::Responder& responder, std::string_view text) {
  iam::Directory& directory = tokens_.directory();
  if (!directory.current() && !co_await directory.catch_up(site_.with_deadline(responder.exchange.context()))) {
    co_return Error(Errc::unavailable, "Account data is temporarily unavailable. Please try again.");
  }
  CO_TRY(Token token, tokens_.verify(text));
  responder.set_caller(token.identity, token.access_key);
  co_return token;
}

task<Result<std::string>> SignIn::issue(front::Responder& responder, Token token, int status) {
  if (site_.url.empty() && responder.exchange.head().get("host").empty()) {
    co_return Error(Errc::invalid, "The request needs a Host header.");
  }
  auto text = tokens_.encode(token);
  if (!text) co_return wrong_credentials();
  CO_CHECK(co_await responder.record_before_response(status));
  co_return *std::move(text);
}

task<Result<void>> SignIn::serve_v1(front::Responder& responder) {
  http::Exchange& exchange = responder.exchange;
  const http::RequestHead& head = exchange.head();
  if (!is_get_or_head(head)) co_return Error(Errc::invalid, "Use GET to sign in.");
  std::string user(either_header(head, "x-auth-user", "x-storage-user"));
  const std::string_view account = account_in_path(head.path());
  if (!account.empty() && user.find(':') == std::string::npos) user = std::string(account) + ":" + user;
  if (const auto colon = user.find(':'); colon != std::string::npos) responder.realm = user.substr(0, colon);
  CO_TRY(const Token token,
         co_await check_secret(responder, user, std::string(either_header(head, "x-auth-key", "x-storage-pass"))));
  CO_TRY(const std::string text, co_await issue(responder, token, 200));
  exchange.set_header("X-Auth-Token", text);
  exchange.set_header("X-Storage-Token", text);
  exchange.set_header("X-Auth-Token-Expires", std::to_string((token.expires_us - token.issued_us) / 1'000'000));
  exchange.set_header("X-Storage-Url", storage_url(site_.base_url(head), token.identity->tenant));
  co_await responder.respond(200, front::kPlainText, "");
  co_return Result<void>();
}

task<Result<void>> SignIn::serve_v3(front::Responder& responder) {
  const http::RequestHead& head = responder.exchange.head();
  std::string_view path = head.path().substr(3);
  if (path.ends_with('/')) path.remove_suffix(1);
  if (path.empty() && is_get_or_head(head)) {
    co_await responder.respond(200, kKeystoneJson, version_document(site_.base_url(head)));
    co_return Result<void>();
  }
  if (path == "/auth/tokens" && head.method == "POST") co_return co_await issue_v3(responder);
  if (is_get_or_head(head) && (path == "/auth/tokens" || path == "/auth/catalog" || path == "/auth/projects")) {
    co_return co_await describe_v3(responder, path);
  }
  const std::string_view message = path == "/auth/tokens"
                                       ? "Tokens cannot be revoked individually. Deactivate the access key instead."
                                       : "The built-in identity service only issues and validates tokens.";
  co_await responder.respond(501, kKeystoneJson, keystone_error_document(501, message));
  co_return Result<void>();
}

task<Result<void>> SignIn::issue_v3(front::Responder& responder) {
  http::Exchange& exchange = responder.exchange;
  responder.operation = "SignIn";
  CO_TRY(const std::string body, co_await http::read_parsed_body(exchange, kTokenRequestMax));
  CO_TRY(const TokenRequest request, parse_token_request(body));
  // A token that is exchanged keeps its expiry.
  CO_TRY(const Token token, co_await (request.method == "token" ? check_token(responder, request.secret)
                                                                : check_secret(responder, request.user, request.secret)));
  if (!request.project.empty() && request.project != token.identity->tenant) {
    co_return Error(Errc::denied, "The project must be the user's tenant.");
  }
  CO_TRY(const std::string text, co_await issue(responder, token, 201));
  exchange.set_header("X-Subject-Token", text);
  const Catalog catalog{site_.base_url(exchange.head()), site_.region};
  const bool with_catalog = !front::Query(exchange.head().query()).has("nocatalog");
  co_await responder.respond(201, kKeystoneJson, token_document(token, request.method, with_catalog ? &catalog : nullptr));
  co_return Result<void>();
}

// Holding a token is enough to use it, so any valid caller may validate it.
task<Result<void>> SignIn::describe_v3(front::Responder& responder, std::string_view path) {
  http::Exchange& exchange = responder.exchange;
  const http::RequestHead& head = exchange.head();
  CO_TRY(const Token caller, co_await check_token(responder, head.get("x-auth-token")));
  const Catalog catalog{site_.base_url(head), site_.region};
  std::string document;
  if (path == "/auth/tokens") {
    const auto subject = tokens_.verify(head.get("x-subject-token"));
    if (!subject) co_return Error(Errc::not_found, "X-Subject-Token is not a valid token.");
    exchange.set_header("X-Subject-Token", head.get("x-subject-token"));
    document = token_document(*subject, "password", front::Query(head.query()).has("nocatalog") ? nullptr : &catalog);
  } else {
    document = path == "/auth/catalog" ? catalog_document(caller, catalog) : projects_document(caller);
  }
  co_await responder.respond(200, kKeystoneJson, std::move(document));
  co_return Result<void>();
}

}  // namespace gabion::gateway::swift
