// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_TagUser.html and its kin
#include <algorithm>

#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"

namespace gabion::gateway::iam::api {
namespace {

using TagList = google::protobuf::RepeatedPtrField<Tag>;

constexpr int kTagsMax = 50;
constexpr std::size_t kTagKeyMax = 128;
constexpr std::size_t kTagValueMax = 256;

// Of what an action is about. nullptr: there is no such thing.
const TagList* find_tags(const TenantData& data, About about, const std::string& name) {
  const User* const user = about == About::user ? data.users.find(name) : nullptr;
  const Role* const role = about == About::role ? data.roles.find(name) : nullptr;
  const ManagedPolicy* const policy = about == About::policy ? find_policy(data, name) : nullptr;
  return user ? &user->tags() : role ? &role->tags() : policy ? &policy->tags() : nullptr;
}

TagList* edit_tags(TenantData& data, About about, const std::string& name) {
  if (find_tags(data, about, name) == nullptr) return nullptr;
  if (about == About::user) return data.users.edit(name)->mutable_tags();
  if (about == About::role) return data.roles.edit(name)->mutable_tags();
  return data.policies.edit(find_policy(data, name)->name())->mutable_tags();
}

ApiResult<std::string> name_in(const Call& call) {
  return call.require(call.about == About::user ? "UserName" : call.about == About::role ? "RoleName" : "PolicyArn");
}

Error nothing(const std::string& name) { return Error(Errc::not_found, fmt::format("{} cannot be found.", name)); }

Result<void> add_tags(TagList& present, const std::vector<Tag>& tags) {
  for (const Tag& tag : tags) {
    if (tag.key().empty() || tag.key().size() > kTagKeyMax || tag.value().size() > kTagValueMax) {
      return Error(Errc::invalid, "The key of a tag has 1 to 128 characters, its value at most 256.");
    }
    const auto is_same = [&](const Tag& old) { return equals_ignoring_case(old.key(), tag.key()); };
    const auto same = std::find_if(present.begin(), present.end(), is_same);
    if (same != present.end()) *same = tag;
    else *present.Add() = tag;
  }
  if (present.size() > kTagsMax) return Error(Errc::too_large, "There can be at most 50 tags.");
  return {};
}

}  // namespace

task<ApiResult<>> tag_entity(const Backend& backend, Call& call) {
  CO_TRY(const std::string name, name_in(call));
  const auto edit = [name, about = call.about, tags = call.tags()](TenantData& data) -> Result<void> {
    TagList* const present = edit_tags(data, about, name);
    return present ? add_tags(*present, tags) : nothing(name);
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> untag_entity(const Backend& backend, Call& call) {
  CO_TRY(const std::string name, name_in(call));
  const auto edit = [name, about = call.about, keys = call.parameters.list("TagKeys")](TenantData& data) -> Result<void> {
    TagList* const present = edit_tags(data, about, name);
    if (present == nullptr) return nothing(name);
    const auto unwanted = [&](const Tag& tag) { return std::find(keys.begin(), keys.end(), tag.key()) != keys.end(); };
    present->erase(std::remove_if(present->begin(), present->end(), unwanted), present->end());
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

task<ApiResult<>> list_tags(const Backend&, Call& call) {
  CO_TRY(const std::string name, name_in(call));
  const TagList* const tags = find_tags(call.tenant->data(), call.about, name);
  if (tags == nullptr) co_return to_api(nothing(name));
  write_tags(call.out, *tags);
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
