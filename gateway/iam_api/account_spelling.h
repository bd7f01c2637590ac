// Requests may name a tenant by its account number (policy/account_number.h), and some clients need answers that do. Between
// these two translations the actions know only names. Pure.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam/credentials.h"
#include "gateway/iam_api/parameters.h"

namespace gabion::gateway::iam::api {

// In the parameters that are ARNs. Policy documents stay as they were sent.
void name_accounts(Parameters& parameters, const CredentialSource& tenants);

// Terraform's AWS provider refuses ARNs without twelve digits. Any other client can ask for them in its User-Agent.
bool wants_account_numbers(std::string_view user_agent);
// The XML of an answer with numbers in the elements that are ARNs or accounts.
std::string with_account_numbers(std::string_view document);

}  // namespace gabion::gateway::iam::api
