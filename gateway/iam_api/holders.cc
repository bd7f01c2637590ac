#include "gateway/iam_api/holders.h"

namespace gabion::gateway::iam::api {

ApiResult<Holder> holder_of(const Call& call) {
  Holder holder;
  std::string_view parameter = "UserName";
  if (call.about == About::group) {
    holder.kind = Holder::Kind::group;
    parameter = "GroupName";
  } else if (call.about == About::role) {
    holder.kind = Holder::Kind::role;
    parameter = "RoleName";
  }
  TRY(holder.name, call.require(parameter));
  return holder;
}

}  // namespace gabion::gateway::iam::api
