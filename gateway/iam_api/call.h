// What every action of the query APIs is given: a request taken apart and authenticated, the parts behind it, and the place for
// its answer. One Call a request, on one task; all that it refers to outlives it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/context.h"
#include "common/rng.h"
#include "common/task.h"
#include "gateway/aws/xml.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/notices.h"
#include "gateway/iam_api/errors.h"
#include "gateway/iam_api/identity_providers.h"
#include "gateway/iam_api/parameters.h"
#include "gateway/iam_api/sessions.h"
#include "gateway/policy/rehearsal.h"

namespace gabion::gateway::ldap {
class Service;
}

namespace gabion::gateway::iam::api {

struct Backend {
  Directory& directory;
  Accounts& accounts;
  Sessions& sessions;
  IdentityProviders& providers;
  Clock& clock;
  Rng& rng;
  ldap::Service* ldap = nullptr;  // nullptr: only local users sign in
  // The URL of the web application, ending in a slash, for a client that has reached the S3 port at this origin, if at any.
  std::function<std::string(std::string_view s3_origin)> console_url = nullptr;
  // s3::rehearse() on this node's object layer.
  std::function<task<Result<policy::Decision>>(Context, IdentityPtr, policy::Rehearsal&)> rehearse_s3 = nullptr;
  Notices* notices = nullptr;  // nullptr: none are sent

  bool sends_notices() const { return notices != nullptr && notices->are_sent(); }
  void post(const Notice& notice) const {
    if (notices != nullptr) notices->post(notice);
  }
};

// What an action is about, which decides what it takes to be allowed, and whose parameters count.
enum class About : std::uint8_t {
  everything,  // "*": no single thing
  user,        // UserName; the caller himself where it is not sent
  caller,      // he himself, whatever is sent
  key,         // AccessKeyId: the user whose it is
  group,       // GroupName
  role,        // RoleName
  policy,      // PolicyArn, or the PolicyName of one to be made
  device,      // SerialNumber, or VirtualMFADeviceName
  provider,    // OpenIDConnectProviderArn, or Url
  itself,      // the action decides: what STS grants depends on more than the caller's policies
};

// The access key with which a session ends: the one that signed the request, or that began the session which signed it.
struct ParentKey {
  std::string access_key, secret_digest;  // both empty: there is none, as with a web identity
};

struct Call {
  Context context;
  About about = About::everything;
  const Parameters& parameters;
  IdentityPtr caller;          // nullptr: the request is not signed, which few actions allow
  TenantPtr tenant;            // the caller's, as it was when the request came; nullptr as above
  std::string access_key;
  bool temporary = false;      // signed with the credentials of a session
  const policy::Facts& facts;  // for the conditions of policies
  s3::XmlWriter& out;          // inside <...Result>
  ParentKey parent = {};       // of the sessions that this call is granted

  Actor actor() const { return Actor(caller); }
  std::string get(std::string_view parameter) const { return parameters.get(parameter); }
  // ValidationError when it was not sent, or is empty.
  ApiResult<std::string> require(std::string_view parameter) const;
  // Within these bounds; `absent` when it was not sent.
  ApiResult<std::uint64_t> number(std::string_view parameter, std::uint64_t least, std::uint64_t most,
                                  std::uint64_t absent) const;
  ApiResult<bool> boolean(std::string_view parameter) const;  // false when it was not sent
  // The user that a request is about: named, or the caller himself. "": the tenant's root.
  ApiResult<std::string> user() const;
  // Tags.member.1.Key and so on.
  std::vector<Tag> tags() const;
  // The name in this parameter, with Path, PermissionsBoundary and Tags.
  ApiResult<NewEntity> new_entity(std::string_view name) const;
};

using Operation = task<ApiResult<>> (*)(const Backend& backend, Call& call);

}  // namespace gabion::gateway::iam::api
