#include "gateway/console/own_account.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/console/contact.h"
#include "gateway/iam/names.h"
#include "gateway/iam/one_time.h"
#include "gateway/iam_api/app_requests.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/device_approvals.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/own_record.h"
#include "gateway/iam_api/recovery_codes.h"
#include "gateway/iam_api/sign_outs.h"

namespace gabion::gateway::console {
namespace {

constexpr int kSessionNotesMax = 50;

std::string short_ascii(std::string_view text) {
  std::string out(text.substr(0, 200));
  std::erase_if(out, [](char c) { return c < ' ' || c > '~'; });
  return out;
}

task<Result<json::object>> list_sessions(const OwnCall& call, const iam::User& user) {
  json::object out;
  json::array& sessions = out["sessions"].emplace_array();
  const iam::TenantPtr tenant = call.backend.directory.tenant(call.visitor.identity->tenant);
  for (const iam::SessionNote& note : user.sessions()) {
    const WallMicros end = tenant ? iam::api::session_end(tenant->data().tenant, note.created_us(), note.expires_us()) : 0;
    if (end <= call.backend.clock.wall()) continue;
    json::object session;
    session["id"] = note.id();
    session["created"] = iso_date(note.created_us());
    session["expires"] = iso_date(end);
    session["address"] = note.address();
    session["user_agent"] = note.user_agent();
    session["current"] = note.id() == call.visitor.claims.access_key();
    sessions.push_back(std::move(session));
  }
  co_return out;
}

task<Result<json::object>> sign_out(const OwnCall& call, const iam::api::SessionClaims* session) {
  const iam::Identity& who = *call.visitor.identity;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) {
    return iam::api::count_sign_out(data, who, session, call.backend.clock.believed());
  };
  const iam::Actor root(iam::root_of(who.tenant, who.account));
  CO_CHECK(co_await call.backend.accounts.change(call.exchange.context(), root, edit));
  co_return json::object();
}

task<Result<json::object>> end_session(const OwnCall& call, const iam::User& user) {
  const auto note = std::ranges::find(user.sessions(), text_in(call.body, "id"), &iam::SessionNote::id);
  if (note == user.sessions().end()) co_return Error(Errc::not_found, "You have no such session.");
  iam::api::SessionClaims session;
  session.set_access_key(note->id());
  session.set_expires_us(note->expires_us());
  co_return co_await sign_out(call, &session);
}

task<Result<json::object>> end_all_sessions(const OwnCall& call, const iam::User&) { return sign_out(call, nullptr); }

Result<iam::api::DeviceGrant> device_grant(const OwnCall& call, const iam::User& user) {
  TRY_OK(iam::api::check_device_allowed(call.exchange.head(), *call.visitor.identity, call.backend.clock.wall()));
  return iam::api::DeviceGrant{call.visitor.identity, std::string(trim(text_in(call.body, "name"))),
                               user.password().changed_us()};
}

task<Result<json::object>> create_device(const OwnCall& call, const iam::User& user) {
  CO_TRY(const auto grant, device_grant(call, user));
  CO_TRY(const auto key,
         co_await call.backend.accounts.create_device(call.exchange.context(), grant.user, grant.name, grant.password_us));
  json::object out;
  out["access_key"] = key.id;
  out["secret_key"] = key.secret;
  out["user_id"] = user.id();
  co_return out;
}

task<Result<json::object>> approve_device(const OwnCall& call, const iam::User& user) {
  CO_TRY(const auto grant, device_grant(call, user));
  const std::string digest = hex_decode(text_in(call.body, "digest")).value_or(""), code = text_in(call.body, "code");
  CO_CHECK(co_await iam::api::approve_device(call.backend, call.exchange.context(), grant, digest, code));
  co_return json::object();
}

task<Result<json::object>> describe_app(const OwnCall& call, const iam::User&) {
  CO_TRY(const auto query, iam::api::Parameters::parse(call.exchange.head().query()));
  CO_TRY(const auto asking, iam::api::open_app_request(call.backend, query.get("request")));
  json::object out;
  out["app"] = asking.app;
  out["address"] = asking.address;
  out["browser_address"] = iam::api::client_address(call.exchange.head());
  co_return out;
}

task<Result<json::object>> approve_app(const OwnCall& call, const iam::User& user) {
  CO_TRY(const auto grant, device_grant(call, user));
  CO_TRY(const auto asking, iam::api::open_app_request(call.backend, text_in(call.body, "request")));
  // The app would not show this error.
  if (std::ranges::count(user.keys(), true, &iam::AccessKey::device) >= std::ptrdiff_t{iam::kDevicesMax}) {
    co_return Error(Errc::too_large, "You have too many devices. Sign one out under My account first.");
  }
  const std::string code = iam::api::approval_code(asking.digest);
  CO_CHECK(co_await iam::api::approve_device(call.backend, call.exchange.context(), grant, asking.digest, code));
  co_return json::object();
}

task<Result<json::object>> count_recovery_codes(const OwnCall&, const iam::User& user) {
  json::object out;
  out["unused"] = user.recovery_codes_size();
  co_return out;
}

// The codes are one more second factor, and need the same permission.
task<Result<json::object>> create_recovery_codes(const OwnCall& call, const iam::User&) {
  const iam::Identity& who = *call.visitor.identity;
  const iam::api::RequestFacts facts(call.exchange.head(), &who, call.visitor.claims.access_key(), call.backend.clock.wall());
  if (iam::api::decide_own(who, facts, "iam:EnableMFADevice", who.arn) != policy::Decision::allowed) {
    co_return Error(Errc::denied, "Recovery codes need the permission iam:EnableMFADevice.");
  }
  CO_TRY(const auto codes, co_await iam::api::renew_recovery_codes(call.backend, call.exchange.context(), call.visitor.identity));
  json::object out;
  out["codes"] = json::array(codes.begin(), codes.end());
  co_return out;
}

constexpr OwnRoute kOwnRoutes[] = {
    {"GET", "sessions", list_sessions},
    {"POST", "sessions/end", end_session},
    {"POST", "sessions/end-all", end_all_sessions},
    {"POST", "devices", create_device},
    {"POST", "devices/approve", approve_device},
    {"GET", "devices/app", describe_app},
    {"POST", "devices/app", approve_app},
    {"GET", "contact", show_contact},
    {"POST", "contact", change_contact},
    {"POST", "contact/confirm", confirm_contact},
    {"GET", "recovery-codes", count_recovery_codes},
    {"POST", "recovery-codes", create_recovery_codes},
};

}  // namespace

task<Result<json::object>> OwnRoute::run(OwnCall call) const {
  CO_TRY(const auto tenant, co_await call.backend.accounts.tenant(call.exchange.context(), call.visitor.identity->tenant));
  // It may have ended while the request's body was on its way.
  const auto session = call.backend.sessions.find(call.visitor.claims.access_key(), call.visitor.token);
  if (!session) co_return Error(Errc::denied, "The session has ended.");
  const iam::User* const user = tenant->user(session->identity->id);
  if (user == nullptr) co_return Error(Errc::denied, "Sign in as a user. This is not available to a tenant's root.");
  co_return co_await handler(call, *user);
}

const OwnRoute* find_own_route(std::string_view method, std::string_view name) {
  for (const OwnRoute& route : kOwnRoutes) {
    if (route.method == method && route.name == name) return &route;
  }
  return nullptr;
}

task<void> note_session(const iam::api::Backend& backend, http::Exchange& exchange, const Visitor& visitor) {
  if (visitor.identity->kind != iam::Identity::Kind::user) co_return;
  const std::string_view peer = exchange.head().peer;
  iam::SessionNote note;
  note.set_id(visitor.claims.access_key());
  note.set_created_us(visitor.claims.issued_us());
  note.set_expires_us(visitor.claims.expires_us());
  note.set_address(short_ascii(peer.substr(0, peer.rfind(':'))));
  note.set_user_agent(short_ascii(exchange.head().get("user-agent")));
  note.set_by_password(visitor.claims.proof() == iam::api::SessionClaims::PASSWORD);
  const iam::api::OwnEdit edit = [&](const iam::TenantData&, iam::User& user) -> Result<void> {
    auto& notes = *user.mutable_sessions();
    iam::erase_where(notes, [&](const iam::SessionNote& each) { return each.expires_us() <= backend.clock.believed(); });
    const auto ends_sooner = [](const auto& a, const auto& b) { return a.expires_us() < b.expires_us(); };
    if (notes.size() >= kSessionNotesMax) notes.erase(std::min_element(notes.begin(), notes.end(), ends_sooner));
    *notes.Add() = note;
    return {};
  };
  const auto noted = co_await iam::api::change_own_record(backend, exchange.context(), visitor.identity, edit);
  if (!noted)
    LOG(warn, "console", "cannot list a new session", field("user", visitor.identity->arn),
        field("error", noted.error().message));
}

}  // namespace gabion::gateway::console
