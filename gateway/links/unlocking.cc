// The exchange of an access code for a session.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/links/codes.h"
#include "gateway/links/routes.h"

namespace gabion::gateway::links {
namespace {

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

task<Outcome<>> unlock(Visit& visit) {
  CO_TRY(const std::string body, co_await visit.read_small_body());
  CO_TRY(std::string code, code_in_json(body));
  if (!visit.link.verifier().empty()) CO_CHECK(co_await visit.service.codes.check(visit, visit.link, std::move(code)));
  const WallMicros end = visit.begin_session();
  boost::json::object out;
  out["session"] = visit.session;
  out["expires"] = iso_date(end);
  co_return co_await visit.respond_json(std::move(out));
}

}  // namespace gabion::gateway::links
