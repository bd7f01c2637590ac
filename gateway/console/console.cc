#include "gateway/console/console.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/http/parsed_body.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/parameters.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kCookie = "gabion_console=";
constexpr std::size_t kFormMax = 16 * KiB;
constexpr std::size_t kBucketsShown = 1000;
constexpr WallMicros kStockKept = 10'000'000;

constexpr std::string_view kPolicy =
    "default-src 'none'; style-src 'self'; img-src data:; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

std::string_view cookie_in(const http::RequestHead& head) {
  for (const std::string_view part : split(head.get("cookie"), ';')) {
    if (trim(part).starts_with(kCookie)) return trim(part).substr(kCookie.size());
  }
  return {};
}

// Whether a page of ours sent the form, as far as the browser says. Old ones say nothing, but keep the cookie to themselves.
bool is_from_here(const http::RequestHead& head) {
  if (const std::string* site = head.find("sec-fetch-site")) return *site == "same-origin" || *site == "none";
  const std::string* const origin = head.find("origin");
  return origin == nullptr || origin->ends_with(std::string("://").append(head.get("host")));
}

std::string form_key_of(const Visitor& visitor) {
  return hex_encode(as_bytes(hmac_sha256(visitor.secret, "gabion console form")).first(16));
}

Answer go_to(std::string location) {
  Answer out(303);
  out.location = std::move(location);
  return out;
}

std::string_view code_of(Errc error) { return error == Errc::exhausted ? "SlowDown" : "AccessDenied"; }

}  // namespace

struct Console::Visit {
  explicit Visit(http::Exchange& e) : exchange(e), head(e.head()), path(head.path()) {}
  http::Exchange& exchange;
  const http::RequestHead& head;
  const std::string_view path;
  std::optional<Visitor> visitor;
  iam::api::Parameters form;
  std::string claimed;  // who wants to sign in, if there is such a user

  Frame frame() const {
    Frame out;
    out.tenant = visitor->identity->tenant;
    out.user = visitor->identity->name;
    out.form_key = form_key_of(*visitor);
    return out;
  }
  bool changes_something() const { return head.method == "POST"; }
};

task<void> Console::handle(http::Exchange& exchange) {
  Visit visit(exchange);
  const bool is_style = visit.path == "/console/style.css";
  Answer answered;
  if (is_style) answered.body = style_sheet();
  else answered = co_await answer(visit);
  if (!is_style && !co_await record(visit, answered)) {
    answered = Answer(503, message_page("Not recorded",
                                        "The request may have been executed, but could not be recorded in the audit log."));
  }
  exchange.set_header("Content-Type", is_style ? "text/css; charset=utf-8" : "text/html; charset=utf-8");
  exchange.set_header("Content-Security-Policy", kPolicy);
  exchange.set_header("X-Content-Type-Options", "nosniff");
  exchange.set_header("X-Frame-Options", "DENY");
  exchange.set_header("Referrer-Policy", "same-origin");
  exchange.set_header("Cross-Origin-Opener-Policy", "same-origin");
  exchange.set_header("Cache-Control", is_style ? "max-age=3600" : "no-store");
  if (!answered.location.empty()) exchange.set_header("Location", answered.location);
  if (answered.cookie) {
    const std::string_view end = answered.cookie->empty() ? "; Max-Age=0" : "";
    exchange.set_header("Set-Cookie", fmt::format("{}{}; Path=/console; Secure; HttpOnly; SameSite=Strict{}", kCookie,
                                                  *answered.cookie, end));
  }
  co_await exchange.respond(answered.status, std::move(answered.body));
}

task<Answer> Console::answer(Visit& visit) {
  if (!iam::api::may_carry_password(visit.head)) {
    co_return Answer(403, message_page("HTTPS required",
                                       "The console is available only over HTTPS, or from the server itself."),
                     "AccessDenied");
  }
  if (!backend_.sessions.current() && !co_await backend_.sessions.catch_up(visit.exchange.context())) {
    co_return Answer(503, message_page("Service unavailable", "Account data is temporarily unavailable. Please try again."),
                     "ServiceUnavailable");
  }
  if (auto found = sign_in_.find(cookie_in(visit.head))) {
    visit.visitor = *std::move(found);
    visit.exchange.set_tenant(visit.visitor->identity->tenant);
  }
  if (visit.head.method == "POST") co_return co_await answer_form(visit);
  if (visit.head.method != "GET" && visit.head.method != "HEAD") {
    co_return Answer(405, message_page("Method not allowed",
                                       "The console accepts only page requests and form submissions."), "MethodNotAllowed");
  }
  if (visit.path == "/console/password" && visit.visitor) {
    co_return Answer(200, password_page(visit.frame(), visit.visitor->must_change_password, {}));
  }
  if (visit.path != "/console") co_return go_to("/console");
  if (!visit.visitor) co_return Answer(200, sign_in_page(iam::kDefaultTenant, {}, {}));
  if (visit.visitor->must_change_password) co_return go_to("/console/password");
  co_return co_await overview(visit);
}

task<Answer> Console::answer_form(Visit& visit) {
  const auto body = co_await http::read_parsed_body(visit.exchange, kFormMax);
  if (!body && body.error().code == Errc::exhausted) {
    co_return Answer(503, message_page("Server busy", "The server is overloaded. Please try again."), "SlowDown");
  }
  auto form = body ? iam::api::Parameters::parse(*body) : body.error();
  const bool is_ours = form && is_from_here(visit.head) &&
                       (!visit.visitor || visit.path == "/console/sign-in" ||
                        equal_in_constant_time(form->get("key"), form_key_of(*visit.visitor)));
  if (!is_ours) {
    co_return Answer(403, message_page("Form rejected", "This form has expired or did not come from the console."),
                     "AccessDenied");
  }
  if (audit_ != nullptr && audit_->is_strict() && !audit_->works()) {
    co_return Answer(503, message_page("Service unavailable",
                                       "The audit log of this server cannot be written."), "ServiceUnavailable");
  }
  visit.form = *std::move(form);
  if (visit.path == "/console/sign-in") co_return co_await enter(visit);
  if (visit.path == "/console/password" && visit.visitor) co_return co_await change_password(visit);
  if (visit.path == "/console/sign-out") co_return co_await leave(visit);
  co_return go_to("/console");
}

task<Answer> Console::leave(const Visit& visit) {
  Answer out = go_to("/console");
  if (visit.visitor && !co_await sign_in_.leave(visit.exchange.context(), visit.visitor->identity)) {
    out = Answer(503, message_page("Signed out of this browser only",
                                   "To end your other sessions, please sign in and out again."),
                 "ServiceUnavailable");
  }
  out.cookie = "";
  co_return out;
}

task<Answer> Console::enter(Visit& visit) {
  SignInForm form;
  form.tenant = visit.form.get("tenant");
  form.user = visit.form.get("user");
  form.password = visit.form.get("password");
  form.code = visit.form.get("code");
  visit.visitor.reset();
  form.tidy();
  visit.claimed = iam::api::claimed_user(backend_, form);
  const iam::api::SignInAttempt attempt(backend_, visit.head.peer);
  if (attempt.is_over_limit()) {
    co_return Answer(503, sign_in_page(form.tenant, form.user, iam::api::SignInAttempt::kTooMany), "SlowDown");
  }
  const auto session = co_await sign_in_.enter(visit.exchange.context(), form);
  if (!session) {
    const Errc error = session.error().code;
    const bool is_theirs = error == Errc::denied || error == Errc::exhausted;
    const std::string why = is_theirs ? session.error().message : "The request failed. Please try again.";
    co_return Answer(is_theirs ? 403 : 503, sign_in_page(form.tenant, form.user, why), code_of(error));
  }
  if (auto found = sign_in_.find(*session)) visit.visitor = *std::move(found);
  if (visit.visitor && signed_in_) co_await signed_in_(visit.exchange, visit.visitor->identity);
  Answer out = go_to("/console");
  out.cookie = *session;
  co_return out;
}

task<Answer> Console::change_password(Visit& visit) {
  const bool must = visit.visitor->must_change_password;
  const auto refuse = [&](std::string_view why, std::string_view error) {
    return Answer(403, password_page(visit.frame(), must, why), error);
  };
  const std::string user = visit.visitor->identity->principals.front();
  const iam::TenantPtr tenant = backend_.directory.tenant(visit.visitor->identity->tenant);
  const auto decision = decide(visit, "iam:ChangePassword", user);
  const bool is_free_to_all = tenant && tenant->data().tenant.password_policy().users_may_change();
  const bool allowed = must || decision == policy::Decision::allowed ||
                       (is_free_to_all && decision == policy::Decision::no_identity_policy);
  if (!allowed) co_return refuse("You may not change your password.", "AccessDenied");
  if (visit.form.get("new") != visit.form.get("again")) co_return refuse("The new passwords do not match.", "ValidationError");
  const auto changed = co_await backend_.accounts.change_password(visit.exchange.context(), iam::Actor(visit.visitor->identity),
                                                                  visit.form.get("old"), visit.form.get("new"));
  if (!changed) co_return refuse(changed.error().message, code_of(changed.error().code));
  Answer out = go_to("/console");
  const auto renewed = sign_in_.renew(*visit.visitor);
  out.cookie = renewed ? *renewed : std::string();
  co_return out;
}

// --- What a visitor sees ---

policy::Decision Console::decide(const Visit& visit, std::string_view action, const std::string& resource,
                                 const policy::Policy* of_resource) const {
  const iam::Identity& who = *visit.visitor->identity;
  const iam::api::RequestFacts facts(visit.head, &who, visit.visitor->access_key, backend_.clock.wall());
  const policy::Caller caller = iam::api::caller_of(who);
  const policy::Question question{action, resource, caller, facts};
  return policy::decide(question, iam::api::rights_of(who), of_resource, policy::Side::own_account);
}

bool Console::may(const Visit& visit, std::string_view action, const std::string& resource) const {
  return decide(visit, action, resource) == policy::Decision::allowed;
}

task<bool> Console::may_list(const Visit& visit, const metadata::Bucket& bucket, std::string resource) {
  const auto is_policy = [](const metadata::Document& document) { return document.kind() == metadata::DOCUMENT_POLICY; };
  iam::PolicyPtr its_policy;
  if (std::any_of(bucket.documents().begin(), bucket.documents().end(), is_policy)) {
    const auto document = co_await metadata_.document(visit.exchange.context(), bucket.id(), metadata::DOCUMENT_POLICY);
    if (!document) co_return false;
    const auto parsed = policy::parse(document->content(), policy::Kind::resource);
    if (!parsed) co_return false;
    its_policy = *parsed;
  }
  co_return decide(visit, "s3:ListBucket", resource, its_policy.get()) == policy::Decision::allowed;
}

task<std::shared_ptr<const usage::StockPage>> Console::stock(Context ctx) {
  const WallMicros now = backend_.clock.wall();
  {
    const std::lock_guard lock(mutex_);
    if (stock_ && now - stock_->time_us() < kStockKept) co_return stock_;
  }
  auto taken = co_await usage::take_stock(metadata_, ctx, now);
  if (!taken) co_return nullptr;
  auto page = std::make_shared<const usage::StockPage>(*std::move(taken));
  const std::lock_guard lock(mutex_);
  stock_ = page;
  co_return page;
}

task<void> Console::add_buckets(const Visit& visit, Overview& page) {
  if (!may(visit, "s3:ListAllMyBuckets", "arn:aws:s3:::*")) co_return;
  metadata::OwnedBucketsRequest owned;
  owned.owner = visit.visitor->identity->tenant;
  owned.limit = kBucketsShown + 1;
  const auto buckets = co_await metadata_.owned_buckets(visit.exchange.context(), std::move(owned));
  if (!buckets) co_return;
  const auto stored = co_await stock(visit.exchange.context());
  std::map<metadata::BucketId, const usage::StoredBucket*> known;
  if (stored) {
    for (const auto& bucket : stored->buckets()) known.emplace(bucket.bucket(), &bucket);
  }
  page.buckets.emplace();
  for (const metadata::Bucket& bucket : *buckets) {
    page.more_buckets = page.buckets->size() == kBucketsShown;
    if (page.more_buckets) break;
    BucketRow& row = page.buckets->emplace_back();
    row.name = bucket.name().substr(bucket.name().find(':') + 1);  // without the tenant's
    row.created = bucket.created_us();
    const bool is_shown = co_await may_list(visit, bucket, "arn:aws:s3:::" + row.name);
    if (!stored || !is_shown) continue;
    row.bytes = row.objects = 0;
    const auto found = known.find(bucket.id());
    if (found == known.end()) continue;
    for (const auto& in_class : found->second->classes()) {
      *row.bytes += in_class.bytes();
      *row.objects += in_class.objects();
    }
  }
}

void Console::add_keys(const Visit& visit, Overview& page) const {
  const iam::Identity& who = *visit.visitor->identity;
  if (!may(visit, "iam:ListAccessKeys", who.principals.front())) return;
  const iam::TenantPtr tenant = backend_.directory.tenant(who.tenant);
  const iam::User* const user = tenant ? tenant->user(who.id) : nullptr;
  if (user == nullptr) return;
  page.keys.emplace();
  for (const iam::AccessKey& key : user->keys()) {
    KeyRow& row = page.keys->emplace_back();
    row.id = key.id();
    row.description = key.description();
    row.enabled = !key.inactive();
    row.created = key.created_us();
    row.used = backend_.directory.last_use(key.id()).us;
  }
}

task<Answer> Console::overview(const Visit& visit) {
  Overview page;
  page.arn = visit.visitor->identity->arn;
  page.second_factor = visit.visitor->identity->mfa_us.has_value();
  page.now = backend_.clock.wall();
  page.until = visit.visitor->until;
  co_await add_buckets(visit, page);
  add_keys(visit, page);
  co_return Answer(200, overview_page(visit.frame(), page));
}

// False when the answer must not be given, as its record is not durable.
task<bool> Console::record(const Visit& visit, const Answer& answer) {
  const bool is_stranger = !visit.visitor && answer.error.empty();  // who gets nothing but the form
  if (audit_ == nullptr || is_stranger) co_return true;
  audit::Event event;
  event.type = "console";
  event.request_id = visit.exchange.request_id();
  event.source = visit.head.peer;
  if (visit.visitor) {
    event.tenant = visit.visitor->identity->tenant;
    event.principal = visit.visitor->identity->arn;
    event.access_key = visit.visitor->access_key;
  }
  event.operation = visit.head.method;
  event.path = visit.path;
  event.detail = visit.claimed;
  if (!visit.claimed.empty()) event.tenant = std::string_view(visit.claimed).substr(0, visit.claimed.find('/'));
  event.status = answer.status;
  event.error = answer.error;
  event.user_agent = visit.head.get("user-agent");
  event.bytes_in = visit.exchange.bytes_in();
  event.bytes_out = answer.body.size();
  if (audit_->is_strict() && visit.changes_something() && answer.status < 400) {
    const auto kept = co_await audit_->record_durably(std::span(&event, 1));
    co_return kept.has_value();
  }
  audit_->record(event);
  co_return true;
}

}  // namespace gabion::gateway::console
