#include "gateway/links/visit.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "gateway/http/parsed_body.h"
#include "gateway/links/allowance.h"
#include "gateway/links/codes.h"
#include "gateway/links/creator.h"
#include "gateway/links/routes.h"
#include "gateway/links/store.h"
#include "gateway/links/tokens.h"

namespace gabion::gateway::links {
namespace {

constexpr const s3::ErrorCode* kCodesForVisitors[] = {&kNotPermitted, &kBadVisit, &kUploadLimitReached, &kTooManyGuesses};

Failure for_visitor(const Failure& error) {
  if (error.code == &s3::kAccessDenied || error.code == &s3::kNoSuchKey) return kNoSuchFile;
  return std::ranges::count(kCodesForVisitors, error.code) != 0 ? error : Failure(*error.code);
}

}  // namespace

objects::Transport Visit::transport() const {
  objects::Transport out = HttpCall::transport();
  if (out.referer && out.referer->find(kLinkPrefix) != std::string::npos) out.referer = nullptr;
  return out;
}

objects::Summary Visit::summary() const {
  objects::Summary out;
  out.api = "link";
  if (route) {
    out.operation = route->operation;
    out.kind = route->kind;
  }
  out.bucket = disk_name_;
  out.key = subject;
  out.detail = id;
  out.path = kLinkPrefix;
  return out;
}

objects::AccessDetails Visit::access_details() const {
  objects::AccessDetails out;
  out.operation = fmt::format("LINK.{}.{}", head.method, subject.empty() ? "BUCKET" : "OBJECT");
  out.request = fmt::format("{} {}{}/{} HTTP/1.1", head.method, kLinkPrefix, id, route ? route->name : "");
  out.authentication = "QueryString";
  return out;
}

policy::Values Visit::find_fact(std::string_view key) const { return find_visit_fact(key); }

task<void> Visit::write_error(const Failure& error) {
  const Failure shown = for_visitor(error);
  for (const auto& [name, value] : error.details) {
    if (name == "Retry-After" || name == "Allow" || name == "Content-Range") exchange.set_header(name, value);
  }
  const int status = shown.code->status;
  if ((route && route->name.empty()) || head.get("accept").find("text/html") != std::string_view::npos) {
    co_await respond_page(status);
    co_return;
  }
  boost::json::object described, body;
  described["code"] = shown.code->name;
  described["message"] = shown.message;
  body["error"] = std::move(described);
  co_await respond_json(std::move(body), status);
}

task<Outcome<>> Visit::authorize(objects::Call& call) {
  CO_TRY(Verdict verdict, co_await act_as_creator(service, call, link));
  if (verdict.death) co_return Failure(kNoSuchLink);
  top = std::move(verdict.top);
  co_return Outcome<>();
}

task<Outcome<>> Visit::read_link() {
  if (id.empty()) co_return Failure(kNoSuchLink);
  auto stored = co_await service.store.read(context, id);
  if (!stored) co_return stored.error().code == Errc::not_found ? Failure(kNoSuchLink) : objects::failure(*this, stored.error());
  // The creator has changed the code or withdrawn downloads since this visit began.
  if (!link.id().empty() && link.session_key() != stored->session_key()) co_return Failure(kNoSuchLink);
  link = *std::move(stored);
  co_return Outcome<>();
}

bool Visit::has_expired() const { return link.has_expires_us() && link.expires_us() <= service.layer.clock().wall(); }

task<Outcome<>> Visit::admit() {
  CO_CHECK(co_await read_link());
  if (has_expired()) co_return Failure(kNoSuchLink);
  disk_name_ = objects::name_in_tenant(link.disk());
  co_return co_await authorize(*this);
}

task<Outcome<>> Visit::renew_rights() {
  CO_CHECK(co_await read_link());
  TrialVisit trial(*this);
  CO_CHECK(co_await authorize(trial));
  identity = trial.identity;
  static_cast<objects::BucketAccess&>(bucket) = trial.bucket;
  state.rights_read = trial.state.rights_read;
  state.cluster_wait = trial.state.cluster_wait;
  state.reads_since = trial.state.reads_since;
  co_return Outcome<>();
}

// As another call, because the write in progress refers to this one's identity and bucket.
task<Outcome<>> Visit::recheck_upload() {
  CO_CHECK(co_await read_link());
  TrialVisit trial(*this);
  CO_CHECK(co_await authorize(trial));
  if (!service.layer.objects.allows(trial, "s3:PutObject", subject)) co_return Failure(s3::kAccessDenied);
  co_return Outcome<>();
}

task<Outcome<>> Visit::change_link(std::function<Outcome<>(Record& stored)> edit) {
  Outcome<> edited;
  const Store::Edit apply = [&](Record& stored) { edited = edit(stored); };
  const auto updated = co_await service.store.update(context, id, apply);
  if (updated) co_return edited;
  co_return updated.error().code == Errc::not_found ? Failure(kNoSuchLink) : objects::failure(*this, updated.error());
}

// A page in a bucket has the same origin, and a browser would add the cookie to the requests of its scripts and images. So the
// session that a code opens is never in a browser's cookie. A browser sends Origin with the POST that has the code.
bool Visit::takes_cookie() const {
  // PowerShell and many scripts call themselves Mozilla too.
  const bool is_browser = head.find("origin") != nullptr || head.find("sec-fetch-dest") != nullptr ||
                          (head.get("user-agent").starts_with("Mozilla/") && head.find("accept-language") != nullptr);
  return link.verifier().empty() || !is_browser;
}

void Visit::find_session() {
  std::string presented(head.get("x-gabion-link-session"));
  if (presented.empty()) presented = parameter("session");
  if (presented.empty() && takes_cookie()) presented = session_cookie(head.get("cookie"));
  if (session_end(link.session_key(), presented).value_or(0) > service.layer.clock().wall()) session = presented;
}

WallMicros Visit::begin_session() {
  const WallMicros end = service.layer.clock().wall() + kSessionLifetime;
  session = new_session(link.session_key(), end, service.layer.rng());
  if (!takes_cookie()) return end;
  exchange.set_header("Set-Cookie", fmt::format("{}={}; Path={}; Max-Age={}; HttpOnly; SameSite=Lax{}", kSessionCookie, session,
                                                base(), kSessionLifetime / 1'000'000, head.encrypted ? "; Secure" : ""));
  return end;
}

std::string Visit::parameter(std::string_view name) const {
  const s3::QueryParameter* const found = target.find(name);
  return found ? found->value : std::string();
}

std::string Visit::base() const {
  const std::string& url = service.settings.url;
  const std::size_t path = url.empty() ? 0 : std::min(url.find('/', url.find("//") + 2), url.size());
  return url.substr(path).append(kLinkPrefix).append(token);
}

task<Outcome<ByteView>> Visit::read_upload() {
  const auto piece = co_await exchange.read_body();
  if (!piece) co_return piece.error().code == Errc::invalid ? Failure(kBadVisit) : s3::to_s3(piece.error());
  co_return *piece;
}

task<Outcome<std::string>> Visit::read_small_body() {
  auto body = co_await http::read_parsed_body(exchange, http::kUncountedBodyBytes);
  if (body) co_return *std::move(body);
  co_return body.error().code == Errc::too_large ? Failure(kBadVisit, "The body is longer than 4096 bytes.")
                                                 : s3::to_s3(body.error());
}

task<Outcome<>> Visit::respond_json(boost::json::value body, int status) {
  exchange.set_header("Content-Type", "application/json");
  exchange.set_header("Content-Security-Policy", "sandbox");
  std::string text = boost::json::serialize(body);
  body = nullptr;  // only the text counts against the memory budget
  co_await exchange.respond(status, std::move(text));
  co_return Outcome<>();
}

task<Outcome<>> Visit::respond_page(int status) {
  exchange.set_header("Content-Type", "text/html; charset=utf-8");
  exchange.set_header("Content-Security-Policy", service.settings.page_policy);
  exchange.set_header("Cross-Origin-Opener-Policy", "same-origin");
  co_await exchange.respond(status, service.settings.page);
  co_return Outcome<>();
}

}  // namespace gabion::gateway::links
