#include "gateway/console/console.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "common/text.h"
#include "gateway/aws/authenticate.h"
#include "gateway/console/browser.h"
#include "gateway/console/contact.h"
#include "gateway/console/content.h"
#include "gateway/console/disk_reads.h"
#include "gateway/console/files.h"
#include "gateway/console/forms.h"
#include "gateway/console/inert_exchange.h"
#include "gateway/console/installers.h"
#include "gateway/console/own_account.h"
#include "gateway/console/relay.h"
#include "gateway/console/rights.h"
#include "gateway/console/vouched_user.h"
#include "gateway/console/web_settings.h"
#include "gateway/http/localhost.h"
#include "gateway/http/parsed_body.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/password_links.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kHome = "/console/";
constexpr std::string_view kApi = "/console/api/";
constexpr std::string_view kInstallerRoute = "installers/";
constexpr std::size_t kAnonymousBodyMax = 16 * KiB, kBodyMax = 16 * MiB, kJsonBodyMax = 1 * MiB;

task<Outcome<std::string>> read_whole_body(http::Exchange& exchange, std::size_t limit) {
  auto body = co_await http::read_parsed_body(exchange, limit);
  if (body) co_return *std::move(body);
  if (body.error().code != Errc::too_large) co_return s3::to_s3(body.error());
  co_return Failure(s3::kMaxMessageLengthExceeded, fmt::format("The body is longer than {}.", format_size(limit)));
}

task<Outcome<json::object>> read_json_body(http::Exchange& exchange, std::size_t limit) {
  CO_TRY(const std::string text, co_await read_whole_body(exchange, limit));
  auto object = parse_json_object(text);
  if (!object) co_return Failure(s3::kInvalidArgument, "The body must be a JSON object.");
  co_return *std::move(object);
}

json::object error_json(const Failure& failure) {
  json::object described, out;
  described["code"] = failure.code->name;
  described["message"] = failure.message;
  out["error"] = std::move(described);
  return out;
}

OpenId::Flow openid_flow(const http::RequestHead& head, const json::object& body) {
  return {text_in(body, "openid_secret"), origin_of(head).append(kHome)};
}

// Browsers send this header only over TLS or to their own machine, which a proxy or a published port hides from the server.
bool is_secure_for_browser(const http::RequestHead& head) {
  return iam::api::may_carry_password(head) || head.find("sec-fetch-site") != nullptr;
}

Failure too_many_sign_ins() { return {s3::kSlowDown, std::string(iam::api::SignInAttempt::kTooMany)}; }

}  // namespace

struct Console::Visit {
  explicit Visit(http::Exchange& e)
      : exchange(e),
        head(e.head()),
        alias(find_form_route(head.path())),
        route(alias ? alias->route : head.path().substr(kApi.size())) {}
  bool is(std::string_view method, std::string_view name) const {
    return (alias ? alias->method : head.method) == method && route == name;
  }
  task<Outcome<json::object>> fields() const {
    if (alias) co_return form;
    co_return co_await read_json_body(exchange, kAnonymousBodyMax);
  }
  bool changes_credentials() const {
    return is("POST", "session") || is("DELETE", "session") || is("POST", "password") || is("POST", "password-link/redeem") ||
           is("PUT", "organization") || (head.method == "POST" && find_own_route(head.method, route) != nullptr);
  }

  http::Exchange& exchange;
  const http::RequestHead& head;
  const FormRoute* const alias;
  const std::string_view route;
  json::object form;                          // of an alias
  std::optional<S3Location::Found> location;  // absent on a node that is no gateway
  std::optional<Visitor> visitor;
  enum class Change : std::uint8_t { none, began, ended } change = Change::none;  // of the session
  std::string claimed;                                                            // "tenant/user" of a sign-in, if that exists
};

http::Route::Match Console::match(const http::RequestHead& head) const {
  const bool is_root = head.target == "/" && (head.method == "GET" || head.method == "HEAD");
  return is_root || head.path() == "/console" || head.target.starts_with(kHome) || is_content(head) ? Match::yes : Match::no;
}

// Under a host name that stands for a bucket, a link's path would be a key.
bool Console::is_content(const http::RequestHead& head) const {
  return options_.content != nullptr && !options_.s3_location.on_s3_port && ContentFront::is_for_console_port(head) &&
         !options_.s3_location.names_bucket(head.get("host"));
}

task<void> Console::handle(http::Exchange& exchange) {
  if (is_content(exchange.head())) return options_.content->handle_on_console_port(exchange);
  const bool is_form = exchange.head().method == "POST" && find_form_route(exchange.head().path()) != nullptr;
  return is_form || exchange.head().target.starts_with(kApi) ? serve_api(exchange) : serve_file(exchange);
}

task<void> Console::serve_file(http::Exchange& exchange) const {
  const std::string_view path = exchange.head().path();
  if (path == "/" || path == "/console" || find_form_route(path) != nullptr) {
    exchange.set_header("Location", kHome);
    co_await exchange.respond(302, {});
    co_return;
  }
  std::string policy = page_policy("'self'");
  if (const auto found = options_.s3_location.find(exchange.head())) policy = page_policy(policy_sources(*found));
  const std::string_view file = path == kHome ? "index.html" : path.starts_with(kHome) ? path.substr(kHome.size()) : "";
  co_await send_file(exchange, options_.bundle, file, std::move(policy));
}

task<void> Console::serve_api(http::Exchange& exchange) {
  Visit visit(exchange);
  InertExchange::protect(exchange, is_thumbnail(exchange.head()) ? "private" : "no-store");
  Outcome<json::object> result = co_await answer(visit);
  if (exchange.responded()) co_return;
  const s3::ErrorCode* const failure = result ? nullptr : result.error().code;
  const bool is_recorded = co_await record(visit, failure);
  if (!is_recorded) {
    result = Failure(s3::kServiceUnavailable, "The request may have been executed, but could not be recorded in the audit log.");
  }
  if (visit.change == Visit::Change::ended) {
    exchange.set_header("Set-Cookie", set_cookie(visit.head, ""));
    exchange.set_header("Clear-Site-Data", R"("cache")");  // the thumbnails
  }
  if (visit.change == Visit::Change::began && result) {
    co_await note_session(backend_, exchange, *visit.visitor);
    exchange.set_header("Set-Cookie", set_cookie(visit.head, visit.visitor->cookie(), visit.visitor->stay_seconds()));
    (*result)["key"] = visit.visitor->key();
  }
  if (visit.alias && result) exchange.set_header("Location", "/console");
  exchange.set_header("Content-Type", "application/json");
  std::string body = result ? json::serialize(*result) : json::serialize(error_json(result.error()));
  co_await exchange.respond(!result ? result.error().code->status : visit.alias ? 303 : 200, std::move(body));
}

task<Outcome<>> Console::admit(Visit& visit) const {
  if (!(visit.alias ? is_same_origin(visit.head) : is_from_console(visit.head))) co_return Failure(kCrossSiteRequest);
  if (visit.alias) {
    CO_TRY(const std::string body, co_await read_whole_body(visit.exchange, kAnonymousBodyMax));
    CO_TRY(visit.form, parse_form(body));
  }
  if (options_.s3 != nullptr) {
    CO_TRY(visit.location, options_.s3_location.find(visit.head));
  }
  if (!options_.plain_http && !is_secure_for_browser(visit.head)) {
    co_return visit.is("GET", "session") ? Outcome<>() : Failure(kTlsRequired);  // that response tells the page why
  }
  if (!backend_.sessions.current()) {
    const auto caught_up = co_await backend_.sessions.catch_up(visit.exchange.context());
    if (!caught_up) co_return account_failure(caught_up.error().as(Errc::unavailable));
  }
  for (const std::string_view cookie : session_cookies(visit.head)) {
    auto found = sign_in_.find(cookie, visit.alias ? text_in(visit.form, "key") : std::string(visit.head.get(kKeyHeader)));
    if (!found) continue;
    visit.visitor = *std::move(found);
    visit.exchange.set_tenant(visit.visitor->identity->tenant);
    break;
  }
  const bool cannot_record = options_.audit != nullptr && options_.audit->is_strict() && !options_.audit->works();
  if (visit.changes_credentials() && cannot_record) {
    co_return Failure(s3::kServiceUnavailable, "The audit log of this server cannot be written.");
  }
  co_return Outcome<>();
}

task<Outcome<json::object>> Console::answer(Visit& visit) const {
  CO_CHECK(co_await admit(visit));
  if (visit.is("GET", "session")) co_return state(visit);
  if (visit.is("DELETE", "session")) {
    CO_CHECK(co_await leave(visit));
    co_return state(visit);
  }
  if (visit.is("POST", "session")) {
    CO_TRY(json::object body, co_await visit.fields());
    CO_CHECK(co_await enter(visit, std::move(body)));
    co_return state(visit);
  }
  if (visit.is("POST", "openid") && options_.openid != nullptr) {
    CO_TRY(const json::object body, co_await read_json_body(visit.exchange, kAnonymousBodyMax));
    const iam::api::SignInAttempt attempt(backend_, visit.head.peer);
    if (attempt.is_over_limit()) co_return too_many_sign_ins();
    OpenId::Flow flow = openid_flow(visit.head, body);
    co_return co_await options_.openid->begin(std::move(flow));
  }
  if (visit.is("POST", "password-link") || visit.is("POST", "password-link/redeem")) co_return co_await use_password_link(visit);
  if (visit.is("POST", "forgot-password")) {
    CO_TRY(const json::object body, co_await visit.fields());
    const auto asked = ask_for_reset(backend_, visit.head, body);
    if (!asked) co_return account_failure(asked.error());
    co_return json::object();
  }
  if (!visit.visitor) co_return Failure(kNotSignedIn);
  co_return co_await answer_user(visit);
}

task<Outcome<json::object>> Console::answer_user(Visit& visit) const {
  if (visit.is("POST", "password")) {
    CO_TRY(json::object body, co_await visit.fields());
    CO_CHECK(co_await change_password(visit, std::move(body)));
    co_return state(visit);
  }
  if (visit.visitor->must_change_password) co_return Failure(kPasswordChangeRequired);
  // The admin API still shows usage and bills.
  if (visit.visitor->identity->suspended && !visit.route.starts_with("admin/")) co_return Failure(s3::kAccountSuspended);
  if (const OwnRoute* const route = find_own_route(visit.head.method, visit.route)) {
    OwnCall call{backend_, visit.exchange, *visit.visitor, {}};
    if (route->method == "POST") {
      CO_TRY(call.body, co_await visit.fields());
    }
    auto done = co_await route->run(std::move(call));
    if (!done) co_return account_failure(done.error());
    co_return *std::move(done);
  }
  if (visit.is("GET", "health") && options_.health) {
    if (!visit.visitor->identity->is_signed_in_operator) co_return Failure(s3::kAccessDenied, "Only operators see this.");
    co_return co_await options_.health(visit.exchange.context());
  }
  if (visit.is("GET", "installers")) {
    if (options_.installers == nullptr) co_return json::object{{"items", json::array()}};
    co_return co_await options_.installers->list();
  }
  if (visit.is("PUT", "organization")) {
    OwnCall call{backend_, visit.exchange, *visit.visitor, {}};
    CO_TRY(call.body, co_await read_json_body(visit.exchange, kJsonBodyMax));
    const auto changed = co_await change_web_settings(std::move(call));
    if (!changed) co_return account_failure(changed.error());
    co_return state(visit);
  }
  if (visit.is("POST", "presign") && visit.location) {
    CO_TRY(const json::object body, co_await read_json_body(visit.exchange, kJsonBodyMax));
    const Signer signer(*visit.visitor, options_.region, iam::Service::s3, backend_.clock.wall());
    co_return presign_all(body, signer, *visit.location, origin_of(visit.head));
  }
  CO_CHECK(co_await pass_on(visit));
  co_return json::object();
}

task<Outcome<>> Console::pass_on(Visit& visit) const {
  if (visit.head.method == "GET" && visit.route.starts_with(kInstallerRoute) && options_.installers != nullptr) {
    co_return co_await options_.installers->send(visit.exchange, std::string(visit.route.substr(kInstallerRoute.size())));
  }
  if (visit.is("POST", "disk-reads") && options_.disk != nullptr && visit.location) {
    CO_TRY(const json::object reads, co_await read_json_body(visit.exchange, kJsonBodyMax));
    const Signer reader(*visit.visitor, options_.region, iam::Service::s3, backend_.clock.wall());
    Relay to_disks{*options_.disk, reader, visit.location->content.authority, "/_disk/v1/"};
    co_return co_await relay_disk_reads(visit.exchange, std::move(to_disks), reads);
  }
  struct Api {
    std::string_view route, prefix;
    http::Handler* handler;
  };
  const Api apis[] = {
      {"s3/", "/", options_.s3}, {"disk/", "/_disk/v1/", options_.disk}, {"admin/", "/admin/v1/", options_.admin}};
  const bool is_iam = visit.is("POST", "iam") && visit.head.get("content-type").starts_with("application/x-www-form-urlencoded");
  http::Handler* handler = is_iam ? options_.iam : nullptr;
  std::string target = "/";
  for (const Api& api : apis) {
    if (!visit.route.starts_with(api.route)) continue;
    handler = api.handler;
    target = fmt::format("{}{}", api.prefix, visit.head.target.substr(kApi.size() + api.route.size()));
  }
  if (handler == nullptr) co_return Failure(kNoSuchRoute);
  if (handler == options_.s3 && reads_content(visit.head.method, target)) {
    co_return Failure(s3::kInvalidRequest, "The content of an object is served only by the S3 port. Use a presigned URL.");
  }
  CO_TRY(std::string body, co_await read_whole_body(visit.exchange, kBodyMax));
  const Signer signer(*visit.visitor, options_.region, is_iam ? iam::Service::iam : iam::Service::s3, backend_.clock.wall());
  // The host also goes into the URLs of share links.
  Relay to{*handler, signer, visit.location ? visit.location->content.authority : std::string(visit.head.get("host")),
           std::move(target)};
  if (handler == options_.s3 && http::is_below_localhost(to.host)) to.host = "localhost";  // its first label may be a bucket
  co_return co_await relay(visit.exchange, std::move(to), std::move(body));
}

task<Outcome<Visitor>> Console::authenticate(Visit& visit, json::object body) const {
  const Context ctx = visit.exchange.context();
  iam::api::SignInForm form;
  form.tenant = text_in(body, "tenant");
  form.user = text_in(body, "user");
  form.password = text_in(body, "password");
  form.code = text_in(body, "code");
  form.asks_for_code = flag_in(body, "ask_code");
  form.tidy();
  if (form.tenant.empty()) form.tenant = iam::kDefaultTenant;
  visit.claimed = iam::api::claimed_user(backend_, form);
  const iam::api::SignInAttempt attempt(backend_, visit.head.peer);
  if (attempt.is_over_limit()) co_return too_many_sign_ins();

  // The sign-in page has one form, in which a root's access key takes the place of the name.
  const bool names_key = visit.claimed.empty() && backend_.directory.find_even_if_suspended(form.user, {}).has_value();
  Result<Visitor> visitor;
  if (names_key || body.contains("access_key")) {
    std::string access_key(trim(text_in(body, names_key ? "user" : "access_key")));
    std::string secret_key(trim(text_in(body, names_key ? "password" : "secret_key")));
    visitor = co_await sign_in_.with_root_key(ctx, std::move(access_key), std::move(secret_key));
  } else if (body.contains("openid_code") && options_.openid != nullptr) {
    OpenId::Flow flow = openid_flow(visit.head, body);
    std::string code = text_in(body, "openid_code");
    CO_TRY(const OpenId::Person person, co_await options_.openid->finish(std::move(flow), std::move(code)));
    form.tenant = options_.openid->settings().tenant;
    visit.claimed = form.tenant + "/" + person.name;
    const auto id = co_await find_vouched_user(backend_, ctx, options_.openid->settings(), person);
    visitor = id ? sign_in_.as_vouched_user(form.tenant, *id) : id.error();
  } else {
    visitor = co_await sign_in_.with_password(ctx, std::move(form), flag_in(body, "stay"));
  }
  if (visitor) co_return *std::move(visitor);
  if (visitor.error().is(iam::kDirectoryIsDown)) co_return Failure(kDirectoryDown, visitor.error().message);
  if (visitor.error().is(iam::api::kLacksCode)) co_return Failure(kCodeNeeded);
  const bool is_unexplained = visitor.error().is(iam::api::kWrongSignIn);
  co_return is_unexplained ? Failure(kSignInFailed, visitor.error().message) : account_failure(visitor.error());
}

task<Outcome<>> Console::enter(Visit& visit, json::object body) const {
  visit.visitor.reset();
  CO_TRY(visit.visitor, co_await authenticate(visit, std::move(body)));
  visit.change = Visit::Change::began;
  const iam::IdentityPtr who = visit.visitor->identity;
  if (options_.on_sign_in && !who->suspended) co_await options_.on_sign_in(visit.exchange, who);
  co_return Outcome<>();
}

task<Outcome<>> Console::leave(Visit& visit) const {
  visit.change = Visit::Change::ended;
  if (!visit.visitor) co_return Outcome<>();
  const auto left = co_await sign_in_.leave(visit.exchange.context(), *visit.visitor);
  if (left) co_return Outcome<>();
  co_return Failure(s3::kServiceUnavailable, "This browser was signed out, but the server could not end the session.");
}

task<Outcome<>> Console::change_password(Visit& visit, json::object body) const {
  if (!may_change_password(backend_, visit.head, *visit.visitor)) {
    co_return Failure(s3::kAccessDenied, "You may not change your password.");
  }
  const iam::Actor actor(visit.visitor->identity);
  std::string old_one = text_in(body, "old_password"), new_one = text_in(body, "new_password");
  const auto changed =
      co_await backend_.accounts.change_password(visit.exchange.context(), actor, std::move(old_one), std::move(new_one));
  if (!changed) co_return account_failure(changed.error());
  if (visit.visitor->must_change_password) backend_.post({iam::Notice::Kind::confirmation, actor.tenant, actor.by->id});
  auto renewed = sign_in_.renew(*visit.visitor);
  visit.change = renewed ? Visit::Change::began : Visit::Change::ended;
  if (renewed) visit.visitor = *std::move(renewed);
  co_return Outcome<>();
}

// A link sets the password and begins no session, so it does not get past a second factor.
task<Outcome<json::object>> Console::use_password_link(Visit& visit) const {
  visit.visitor.reset();
  CO_TRY(const json::object body, co_await visit.fields());
  const iam::api::SignInAttempt attempt(backend_, visit.head.peer);
  if (attempt.is_over_limit()) co_return too_many_sign_ins();
  const Context ctx = visit.exchange.context();
  const std::string token = text_in(body, "token"), password = text_in(body, "password");
  const auto owner = co_await iam::api::find_password_link(backend_, ctx, token);
  if (!owner) co_return account_failure(owner.error());
  visit.claimed = owner->identity->tenant + "/" + owner->identity->name;
  if (visit.changes_credentials()) {
    const std::string mail_code = text_in(body, "mail_code");
    const auto redeemed = co_await iam::api::redeem_password_link(backend_, ctx, *owner, token, password, mail_code);
    if (!redeemed) co_return account_failure(redeemed.error());
  }
  json::object out;
  out["tenant"] = owner->identity->tenant;
  out["user"] = owner->identity->name;
  out["reset"] = owner->has_password;
  out["second_factor"] = owner->has_second_factor;
  if (const auto tenant = backend_.directory.tenant(owner->identity->tenant)) {
    out["organization"] = describe_organization(tenant->data().tenant);
  }
  co_return out;
}

json::object Console::state(const Visit& visit) const {
  const bool is_secure = is_secure_for_browser(visit.head);
  json::object server;
  server["version"] = visit.visitor ? options_.version : "";
  server["region"] = options_.region;
  const auto url_of = [](const http::Address& address) { return fmt::format("{}://{}", address.scheme, address.authority); };
  server["s3_url"] = visit.location ? url_of(visit.location->content) : "";
  if (visit.location && visit.location->guess) server["s3_guess"] = url_of(*visit.location->guess);
  server["web_url"] = options_.s3_location.one_address;
  server["disks"] = options_.disk != nullptr;
  server["links"] = options_.links;
  server["webdav"] = options_.webdav;
  server["mail"] = backend_.sends_notices();
  server["sign_in"] = is_secure || options_.plain_http;
  server["insecure"] = !is_secure;
  if (options_.openid != nullptr) server["openid"] = options_.openid->settings().name;
  const bool has_tenants = backend_.directory.tenants().size() > 1;
  server["several_tenants"] = has_tenants;
  server["admin_port"] = options_.admits_operators;
  json::object out;
  out["server"] = std::move(server);
  out["session"] = nullptr;
  iam::TenantPtr tenant = has_tenants ? nullptr : backend_.directory.tenant(iam::kDefaultTenant);
  if (visit.visitor && visit.change != Visit::Change::ended) {
    out["session"] = describe_session(backend_, visit.head, *visit.visitor);
    tenant = backend_.directory.tenant(visit.visitor->identity->tenant);
  }
  if (tenant) out["organization"] = describe_organization(tenant->data().tenant);
  return out;
}

// The APIs record the requests that are passed on to them, and the uses of presigned URLs.
task<bool> Console::record(const Visit& visit, const s3::ErrorCode* failure) const {
  const bool has_changed = visit.changes_credentials() && (visit.visitor || !visit.claimed.empty());
  if (options_.audit == nullptr || (failure == nullptr && !has_changed)) co_return true;
  audit::Event event;
  event.type = "console";
  event.request_id = visit.exchange.request_id();
  event.source = visit.head.peer;
  event.tenant = std::string_view(visit.claimed).substr(0, visit.claimed.find('/'));
  if (visit.visitor) {
    event.tenant = visit.visitor->identity->tenant;
    event.principal = visit.visitor->identity->arn;
    event.access_key = visit.visitor->claims.access_key();
  }
  event.operation = visit.head.method;
  event.path = visit.head.path();
  event.detail = visit.claimed;
  if (visit.visitor && visit.visitor->claims.proof() == iam::api::SessionClaims::KEY)
    event.detail = visit.visitor->claims.parent_key();
  event.status = failure != nullptr ? failure->status : 200;
  if (failure != nullptr) event.error = failure->name;
  event.user_agent = visit.head.get("user-agent");
  event.bytes_in = visit.exchange.bytes_in();
  if (options_.audit->is_strict() && failure == nullptr) {
    const auto kept = co_await options_.audit->record_durably(std::span(&event, 1));
    co_return kept.has_value();
  }
  options_.audit->record(event);
  co_return true;
}

}  // namespace gabion::gateway::console
