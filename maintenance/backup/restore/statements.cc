#include "maintenance/backup/restore/statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::backup::restore {

boost::json::value closing_statement(std::string_view bucket) {
  constexpr std::string_view kText = R"({{
    "Sid": "ClosedByRestore", "Effect": "Deny", "Principal": "*", "Action": "s3:*",
    "Resource": ["arn:aws:s3:::{0}", "arn:aws:s3:::{0}/*"], "Condition": {{"Null": {{"gabion:BucketRole": "true"}}}}
  }})";
  return boost::json::parse(fmt::format(kText, bucket));
}

Statements statements_of(const std::string& policy) {
  if (policy.empty()) return {};
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(policy, error);
  const boost::json::value* const found = document.is_object() ? document.get_object().if_contains("Statement") : nullptr;
  if (found != nullptr && found->is_array()) return found->get_array();
  Statements one;
  one.push_back(found != nullptr ? *found : closing_statement("*"));
  return one;
}

bool is_denial(const boost::json::value& statement) {
  const boost::json::value* const effect = statement.is_object() ? statement.get_object().if_contains("Effect") : nullptr;
  return effect != nullptr && effect->is_string() && effect->get_string() == "Deny";
}

void add_statement(Statements& statements, const boost::json::value& statement) {
  if (std::ranges::count(statements, statement) == 0) statements.push_back(statement);
}

std::string policy_of(Statements statements) {
  boost::json::object document;
  document["Version"] = "2012-10-17";
  document["Statement"] = std::move(statements);
  return boost::json::serialize(document);
}

Statements common_statements(const Statements& earlier, const Statements& later) {
  Statements kept;
  for (const boost::json::value& statement : earlier) {
    if (is_denial(statement) || std::ranges::count(later, statement) != 0) add_statement(kept, statement);
  }
  for (const boost::json::value& statement : later) {
    if (is_denial(statement)) add_statement(kept, statement);
  }
  return kept;
}

}  // namespace gabion::backup::restore
