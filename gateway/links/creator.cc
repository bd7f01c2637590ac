#include "gateway/links/creator.h"

#include "gateway/iam/directory.h"
#include "gateway/links/subtree.h"

namespace gabion::gateway::links {

objects::Outcome<Creator> creator_of(const iam::Directory& directory, const objects::Call& call) {
  const iam::TenantPtr tenant = call.identity ? directory.tenant(call.identity->tenant) : nullptr;
  if (!tenant || !objects::is_own(call, call.bucket.record)) {
    return objects::Failure(s3::kAccessDenied, "Only the disk's own tenant can share its files.");
  }
  const iam::Identity& who = *call.identity;
  const bool is_root = who.kind == iam::Identity::Kind::root;
  Creator out;
  out.set_tenant(who.tenant);
  out.set_id(is_root ? tenant->data().tenant.id() : who.id);
  out.set_name(is_root ? "root" : who.arn.substr(who.arn.rfind('/') + 1));
  if (!who.session.empty()) out.set_access_key(call.access_key);
  const bool is_lasting = who.session.empty() || !call.access_key.empty();
  if (is_lasting && identity_of(directory, out)) return out;
  return objects::Failure(s3::kAccessDenied,
                          "A link needs a user as its creator. Roles and sessions with a policy cannot create one.");
}

iam::IdentityPtr identity_of(const iam::Directory& directory, const Creator& creator) {
  const iam::TenantPtr tenant = directory.tenant(creator.tenant());
  iam::IdentityPtr owner = tenant ? tenant->identity(creator.id()) : nullptr;
  if (!owner || creator.access_key().empty()) return owner;
  const auto key = directory.find(creator.access_key(), {});
  return key && key->identity->id == creator.id() ? key->identity : nullptr;
}

bool may_share(const objects::Layer& layer, const objects::Call& call, const objects::Entry& node, Record::Right right) {
  const std::string_view action = right == Record::UPLOAD ? "s3:PutObject" : "s3:GetObject";
  if (!is_folder(node)) return layer.objects.allows(call, action, node.path(), &node.version());
  // Any name stands for the files of a folder here. Each of them is authorized when it is used.
  return layer.objects.allows(call, action, node.path() + "_");
}

}  // namespace gabion::gateway::links
