// Devices: the named access keys with which a user's computers and phones reach disks.
#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"

namespace gabion::gateway::iam {
namespace {

// What an editor does. Nothing here erases history, configures a disk or yields other credentials. The tags of old versions are
// left out, because lifecycle rules can select by them.
constexpr std::string_view kDevicePolicy =
    R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Resource":"*","Action":[)"
    R"("s3:ListAllMyBuckets","s3:ListBucket*","s3:ListMultipartUploadParts","s3:GetBucketLocation","s3:GetBucketVersioning",)"
    R"("s3:GetObject*","s3:PutObject","s3:DeleteObject","s3:PutObjectTagging","s3:DeleteObjectTagging",)"
    R"("s3:AbortMultipartUpload"]}})";

}  // namespace

Result<void> check_device_name(std::string_view name) {
  const bool has_control = std::ranges::any_of(name, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
  if (!name.empty() && name.size() <= kDeviceNameMax && !has_control && is_valid_utf8(name)) return {};
  return Error(Errc::invalid,
               fmt::format("the name of a device must be 1 to {} bytes of UTF-8 without control characters", kDeviceNameMax));
}

task<Result<NewKey>> Accounts::create_device(Context ctx, IdentityPtr user, std::string name, WallMicros password_us) {
  CO_CHECK(check_device_name(name));
  const std::string secret = make_secret(*options_.rng);
  AccessKey key = make_key(secret);
  key.set_policy(std::string(kDevicePolicy));
  key.set_description(std::move(name));
  key.set_device(true);
  const Edit edit = [&](TenantData& data) -> Result<void> {
    const User* const owner = data.users.find(user->name);
    if (owner == nullptr || owner->id() != user->id || owner->password().changed_us() != password_us) {
      return Error(Errc::denied, "the user or the password has changed during the sign-in");
    }
    if (std::ranges::count(owner->keys(), true, &AccessKey::device) >= std::ptrdiff_t{kDevicesMax}) {
      return over_limit("devices of a user", kDevicesMax);
    }
    return add_key(data, user->name, key);
  };
  // The password is the authority; the user's policies need not allow any change of accounts.
  const Actor root(root_of(user->tenant, user->account));
  CO_CHECK(co_await change(ctx, root, edit));
  co_return NewKey{key.id(), secret, user->name, key.created_us()};
}

task<Result<void>> Accounts::delete_device(Context ctx, Actor actor, std::string id, std::optional<std::string> user_id) {
  const Edit edit = [&](TenantData& data) -> Result<void> {
    for (const auto& [name, user] : data.users.all()) {
      if (user_id && user->id() != *user_id) continue;
      const auto found = std::ranges::find(user->keys(), id, &AccessKey::id);
      if (found == user->keys().end() || !found->device()) continue;
      const auto index = static_cast<int>(found - user->keys().begin());
      data.users.edit(name)->mutable_keys()->DeleteSubrange(index, 1);
      return {};
    }
    return Error(Errc::not_found, fmt::format("there is no device '{}'", id));
  };
  co_return co_await change(ctx, std::move(actor), edit);
}

}  // namespace gabion::gateway::iam
