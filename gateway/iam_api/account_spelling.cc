#include "gateway/iam_api/account_spelling.h"

#include <algorithm>

#include "gateway/iam/names.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::iam::api {
namespace {

// Of parameters and of elements.
bool holds_arn(std::string_view name) {
  return name.ends_with("Arn") || name.ends_with(".arn") || name.starts_with("ResourceArns.") || name == "PermissionsBoundary" ||
         name == "SerialNumber" || name == "Provider";
}

}  // namespace

void name_accounts(Parameters& parameters, const CredentialSource& tenants) {
  for (const auto& [name, value] : parameters.all()) {
    const auto account = holds_arn(name) ? policy::account_in(value) : std::nullopt;
    if (account) parameters.replace(name, policy::with_account(value, tenants.tenant_named(*account)));
  }
}

bool wants_account_numbers(std::string_view user_agent) {
  return user_agent.find("terraform-provider-aws") != std::string_view::npos ||
         user_agent.find("account-numbers") != std::string_view::npos;
}

// The writer escapes '<' in texts and puts no '>' into tags.
std::string with_account_numbers(std::string_view document) {
  std::string out;
  for (std::size_t close = 0; (close = document.find('>')) != std::string_view::npos;) {
    const std::string_view tag = document.substr(1, close - 1);
    const std::size_t next = std::min(document.find('<', close), document.size());
    const std::string_view text = document.substr(close + 1, next - close - 1);
    out += document.substr(0, close + 1);
    if ((tag == "Account" || tag == "UserId") && check_tenant_name(text))
      out += policy::account_number(text);
    else
      out += holds_arn(tag) ? policy::with_account_number(text) : std::string(text);
    document.remove_prefix(next);
  }
  return out;
}

}  // namespace gabion::gateway::iam::api
