#include "server/admin/accounts/named_user.h"

#include "gateway/iam/provisioning.h"
#include "gateway/iam_api/directory_people.h"

namespace gabion::serve {

task<Result<std::string>> resolve_user(const gateway::iam::api::Backend* people, gateway::iam::TenantPtr tenant, std::string text,
                                       gateway::iam::Among among) {
  CO_TRY(const gateway::iam::User* const user, gateway::iam::find_user(*tenant, text, among));
  if (people != nullptr && gateway::iam::is_directory_user(tenant->data().tenant, *user))
    CO_CHECK(co_await gateway::iam::api::check_one_person(*people, tenant, text, *user));
  co_return user->name();
}

}  // namespace gabion::serve
