// Takes policies apart into their statements, and combines those of two policies. Pure.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>

namespace gabion::backup::restore {

using Statements = boost::json::array;

// Denies all who have no role in the bucket, which is a valid S3 name or a wildcard. A node that does not know the condition key
// denies everybody.
boost::json::value closing_statement(std::string_view bucket);

// An empty text has none. One that cannot be read has a closing statement.
Statements statements_of(const std::string& policy);
std::string policy_of(Statements statements);

bool is_denial(const boost::json::value& statement);
// Unless it is there already.
void add_statement(Statements& statements, const boost::json::value& statement);
// The grants that both have, and the denials of either.
Statements common_statements(const Statements& earlier, const Statements& later);

}  // namespace gabion::backup::restore
