#include "gateway/iam_api/answers.h"

#include "common/encoding.h"
#include "gateway/iam/names.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam/provisioning.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kPageMax = 1000;
constexpr std::size_t kPage = 100;

void write_boundary(s3::XmlWriter& out, const std::string& arn) {
  if (arn.empty()) return;
  out.open("PermissionsBoundary");
  out.text("PermissionsBoundaryType", "Policy");
  out.text("PermissionsBoundaryArn", arn);
  out.close("PermissionsBoundary");
}

}  // namespace

void write_attached(s3::XmlWriter& out, std::string_view list, const google::protobuf::RepeatedPtrField<std::string>& arns) {
  out.open(list);
  for (const std::string& arn : arns) {
    out.open("member");
    out.text("PolicyName", std::string_view(arn).substr(arn.rfind('/') + 1));
    out.text("PolicyArn", arn);
    out.close("member");
  }
  out.close(list);
}

void write_document(s3::XmlWriter& out, std::string_view tag, std::string_view document) {
  out.text(tag, percent_encode(document, Slash::encode));
}

void write_fields(s3::XmlWriter& out, const TenantView& tenant, const User& user) {
  out.text("Path", user.path());
  out.text("UserName", user.name());
  out.text("UserId", user.id());
  out.text("Arn", make_arn(tenant.name(), "user", user.path(), user.name()));
  out.date("CreateDate", user.created_us());
  write_boundary(out, user.boundary());
  write_tags(out, user.tags());
  if (!user.display_name().empty()) out.text("DisplayName", user.display_name());
  if (user.disabled()) out.text("Status", "Inactive");
  if (is_directory_user(tenant.data().tenant, user)) out.boolean("FromDirectory", true);
}

void write_fields(s3::XmlWriter& out, const TenantView& tenant, const Group& group) {
  out.text("Path", group.path());
  out.text("GroupName", group.name());
  out.text("GroupId", group.id());
  out.text("Arn", make_arn(tenant.name(), "group", group.path(), group.name()));
  out.date("CreateDate", group.created_us());
  if (!group.display_name().empty()) out.text("DisplayName", group.display_name());
}

void write_fields(s3::XmlWriter& out, const TenantView& tenant, const Role& role) {
  out.text("Path", role.path());
  out.text("RoleName", role.name());
  out.text("RoleId", role.id());
  out.text("Arn", make_arn(tenant.name(), "role", role.path(), role.name()));
  out.date("CreateDate", role.created_us());
  write_document(out, "AssumeRolePolicyDocument", show_principals(tenant.data(), role.trust()));
  if (!role.description().empty()) out.text("Description", role.description());
  out.number("MaxSessionDuration", role.session_seconds_max());
  write_boundary(out, role.boundary());
  write_tags(out, role.tags());
}

ApiResult<Page> Page::of(const Call& call) {
  Page page;
  page.after_ = call.get("Marker");
  TRY(page.left_, call.number("MaxItems", 1, kPageMax, kPage));
  return page;
}

bool Page::takes(std::string_view name) {
  if (name <= after_) return false;
  truncated_ = left_ == 0;
  if (truncated_) return false;
  --left_;
  last_ = name;
  return true;
}

void Page::write_end(s3::XmlWriter& out) const {
  out.boolean("IsTruncated", truncated_);
  if (truncated_) out.text("Marker", last_);
}

}  // namespace gabion::gateway::iam::api
