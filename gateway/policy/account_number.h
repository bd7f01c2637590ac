// Tenants have names where AWS's accounts have twelve digits. For programs that insist on digits each tenant also has a number,
// which follows from its name and means the same wherever an account is named. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gabion::gateway::policy {

bool is_account_number(std::string_view text);
// Of a tenant whose name is such a number already, that name. Policies hold these numbers, so the rule never changes.
std::string account_number(std::string_view tenant);
// Whether `account` is the tenant's name or its number.
bool is_account_of(std::string_view account, std::string_view tenant);
// Whether twelve digits in a row stand somewhere in the text.
bool mentions_account_number(std::string_view text);

// The account of an ARN of IAM or STS, as a part of `arn`. nullopt: it is no such ARN, or that of a built-in policy.
std::optional<std::string_view> account_in(std::string_view arn);
// The ARN with another account, if it has one.
std::string with_account(std::string_view arn, std::string_view account);
// The ARN with its tenant's number, if it has a tenant.
std::string with_account_number(std::string_view arn);

}  // namespace gabion::gateway::policy
