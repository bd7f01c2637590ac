// The exchange of an access code for a session.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/links/codes.h"
#include "gateway/links/routes.h"

namespace gabion::gateway::links {
namespace {

// Returns when the session ends.
task<Outcome<WallMicros>> unlock(Visit& visit, std::string code) {
  if (!visit.link.verifier().empty()) CO_CHECK(co_await visit.service.codes.check(visit, visit.link, std::move(code)));
  co_return visit.begin_session();
}

Outcome<std::string> code_in_json(std::string_view body) {
  if (body.empty()) return std::string();
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(body, error);
  const boost::json::value* const code = parsed.is_object() ? parsed.get_object().if_contains("code") : nullptr;
  if (error || !parsed.is_object() || (code && !code->is_string())) {
    return Failure(kBadVisit, R"(The body must be a JSON object such as {"code": "TEXT"}.)");
  }
  return code ? std::string(code->get_string()) : std::string();
}

}  // namespace

task<Outcome<>> unlock_with_form(Visit& visit) {
  CO_TRY(const std::string body, co_await visit.read_small_body());
  // A form is encoded like a query.
  const std::string encoded = "/?" + body;
  const auto form = s3::RequestTarget::parse(encoded);
  if (!form) co_return Failure(kBadVisit, "The form is malformed.");
  const s3::QueryParameter* const code = form->find("code");
  CO_CHECK(co_await unlock(visit, code ? code->value : std::string()));
  co_return co_await visit.redirect(visit.base());
}

task<Outcome<>> unlock_with_json(Visit& visit) {
  CO_TRY(const std::string body, co_await visit.read_small_body());
  CO_TRY(std::string code, code_in_json(body));
  CO_TRY(const WallMicros end, co_await unlock(visit, std::move(code)));
  boost::json::object out;
  out["session"] = visit.session;
  out["expires"] = iso_date(end);
  co_return co_await visit.respond_json(std::move(out));
}

}  // namespace gabion::gateway::links
