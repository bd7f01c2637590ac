#include "gateway/policy/user_principals.h"

#include <boost/json.hpp>
#include <span>

#include "gateway/policy/account_number.h"

namespace gabion::gateway::policy {
namespace {

// A policy may have a single value in place of a list.
std::span<boost::json::value> elements_at(boost::json::value& parent, const char* pointer) {
  boost::system::error_code absent;
  boost::json::value* const found = parent.find_pointer(pointer, absent);
  if (found == nullptr) return {};
  return found->is_array() ? std::span<boost::json::value>(found->get_array()) : std::span(found, 1);
}

}  // namespace

std::string replace_user_principals(std::string text, const PrincipalReplacement& replace) {
  boost::system::error_code malformed;
  const boost::json::value written = boost::json::parse(text, malformed);
  boost::json::value document = written;
  for (boost::json::value& statement : elements_at(document, "/Statement")) {
    for (const char* const pointer : {"/Principal/AWS", "/NotPrincipal/AWS"}) {
      for (boost::json::value& principal : elements_at(statement, pointer)) {
        const std::string_view arn = principal.is_string() ? std::string_view(principal.get_string()) : std::string_view();
        const auto account = account_in(arn);
        if (account && arn.find(":user/") != std::string_view::npos) principal = replace(arn, *account);
      }
    }
  }
  return document == written ? std::move(text) : boost::json::serialize(document);
}

}  // namespace gabion::gateway::policy
