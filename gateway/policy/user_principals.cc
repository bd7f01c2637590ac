#include "gateway/policy/user_principals.h"

#include <boost/json.hpp>
#include <span>

#include "common/text.h"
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

void replace_arn(boost::json::value& value, const PrincipalReplacement& replace) {
  const std::string_view arn = value.is_string() ? std::string_view(value.get_string()) : std::string_view();
  const auto has = [arn](std::string_view kind) { return arn.find(kind) != std::string_view::npos; };
  const auto account = account_in(arn);
  if (account && !account->empty() && (has(":user/") || has(":role/") || has(":assumed-role/"))) value = replace(arn, *account);
}

void replace_in_conditions(boost::json::object& conditions, const PrincipalReplacement& replace) {
  for (auto& test : conditions) {
    const bool compares_text =
        test.key().find("String") != std::string_view::npos || test.key().find("Arn") != std::string_view::npos;
    if (!compares_text || !test.value().is_object()) continue;
    for (auto& keyed : test.value().get_object()) {
      for (boost::json::value& value : elements_at(keyed.value(), "")) {
        if (!value.is_string() || value.get_string().find_first_of("*?$") != std::string_view::npos) continue;
        if (equals_ignoring_case(keyed.key(), "aws:PrincipalArn")) replace_arn(value, replace);
        if (equals_ignoring_case(keyed.key(), "aws:username")) value = replace(value.get_string(), {});
      }
    }
  }
}

}  // namespace

std::string replace_user_principals(std::string text, const PrincipalReplacement& replace) {
  boost::system::error_code malformed;
  const boost::json::value written = boost::json::parse(text, malformed);
  boost::json::value document = written;
  for (boost::json::value& statement : elements_at(document, "/Statement")) {
    for (const char* const pointer : {"/Principal/AWS", "/NotPrincipal/AWS"}) {
      for (boost::json::value& principal : elements_at(statement, pointer)) replace_arn(principal, replace);
    }
    for (boost::json::value& conditions : elements_at(statement, "/Condition")) {
      if (conditions.is_object()) replace_in_conditions(conditions.get_object(), replace);
    }
  }
  return document == written ? std::move(text) : boost::json::serialize(document);
}

}  // namespace gabion::gateway::policy
