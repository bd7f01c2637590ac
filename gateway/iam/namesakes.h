// A grant to a user belongs to the person, not to the name. The users who hold a name one after another are numbered, and a
// stored bucket or trust policy has the number of each but the first: "arn:aws:iam::acme:user/gus#2". A user answers to every
// numbered ARN that it has had. So no policy is rewritten when a user is renamed or deleted.
// Roles are numbered in the same way. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/credentials.h"
#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam {

// Points into the ARN that it was read from.
struct NumberedArn {
  explicit NumberedArn(std::string_view stored);

  std::string_view arn, name;   // without the number
  std::uint32_t namesakes = 0;  // the number less one
};

std::string stored_arn(std::string_view arn, std::uint32_t namesakes);
// The present one comes first.
std::vector<std::string> stored_arns(std::string_view tenant, const User& user);
// How many users have had the name, including one who has it at present.
std::uint32_t count_name_holders(const TenantData& data, std::string_view name);
// User.namesakes of the user who has the name, or else of the next one to get it.
std::uint32_t namesakes_of(const TenantData& data, std::string_view name);
// Whether a user or role has this ARN. With a number, whether one has ever had it.
bool has_principal(const TenantData& data, std::string_view arn);

// A valid policy as it is stored: each user's ARN means the one who has that name, or else gets it next. A bare name
// means a user of the tenant `owner`.
std::string bind_principals(const CredentialSource& accounts, std::string_view owner, std::string policy);
// A stored policy as its tenant reads it. Its users have their present ARNs, and deleted ones keep a number, so that saving the
// text again changes nothing. Those of other tenants are shown as they were written.
std::string show_principals(const TenantData& owner, std::string policy);

}  // namespace gabion::gateway::iam
