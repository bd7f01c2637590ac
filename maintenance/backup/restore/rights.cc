#include "maintenance/backup/restore/rights.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/iam/record_names.h"
#include "gateway/links/link.pb.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/bucket_access.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/members.pb.h"
#include "gateway/objects/names.h"
#include "gateway/policy/policy.h"
#include "maintenance/backup/restore/buckets.h"

namespace gabion::backup::restore {
namespace {

using gateway::objects::Container;
using gateway::objects::Member;
using gateway::objects::Members;
using Statements = boost::json::array;

constexpr int kMembersNamed = 20;

// Empty if the bucket has none.
std::string content_of(const metadata::Bucket& bucket, metadata::DocumentKind kind) {
  const auto found = std::ranges::find(bucket.documents(), kind, &metadata::Document::kind);
  return found == bucket.documents().end() ? std::string() : found->content();
}

void set_content(metadata::Bucket& bucket, metadata::DocumentKind kind, std::string content) {
  auto& documents = *bucket.mutable_documents();
  const auto found = std::ranges::find(documents, kind, &metadata::Document::kind);
  if (found != documents.end()) documents.erase(found);
  if (content.empty()) return;
  metadata::Document& added = *documents.Add();
  added.set_kind(kind);
  added.set_content(std::move(content));
}

// What cannot be read grants nothing.
template <class Message>
Message parsed_content(const metadata::Bucket& bucket, metadata::DocumentKind kind) {
  Message message;
  if (!message.ParseFromString(content_of(bucket, kind))) message.Clear();
  return message;
}

// For a valid S3 name, or a wildcard. A node that does not know the condition key denies everybody.
boost::json::value closing_statement(std::string_view bucket) {
  constexpr std::string_view kText = R"({{
    "Sid": "ClosedByRestore", "Effect": "Deny", "Principal": "*", "Action": "s3:*",
    "Resource": ["arn:aws:s3:::{0}", "arn:aws:s3:::{0}/*"], "Condition": {{"Null": {{"gabion:BucketRole": "true"}}}}
  }})";
  return boost::json::parse(fmt::format(kText, bucket));
}

Statements statements_of(const std::string& policy) {
  if (policy.empty()) return {};
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(policy, error);
  const boost::json::value* const found = document.is_object() ? document.get_object().if_contains("Statement") : nullptr;
  if (found != nullptr && found->is_array()) return found->get_array();
  Statements one;
  one.push_back(found != nullptr ? *found : closing_statement("*"));
  return one;
}

bool is_denial(const boost::json::value& statement) {
  const boost::json::value* const effect = statement.is_object() ? statement.get_object().if_contains("Effect") : nullptr;
  return effect != nullptr && effect->is_string() && effect->get_string() == "Deny";
}

void add_statement(Statements& statements, const boost::json::value& statement) {
  if (std::ranges::count(statements, statement) == 0) statements.push_back(statement);
}

std::string policy_of(Statements statements) {
  boost::json::object document;
  document["Version"] = "2012-10-17";
  document["Statement"] = std::move(statements);
  return boost::json::serialize(document);
}

// Statements that are too large for a policy close the bucket instead.
void set_statements(metadata::Bucket& bucket, Statements statements) {
  std::string policy = statements.empty() ? std::string() : policy_of(std::move(statements));
  if (!policy.empty() && !gateway::policy::parse(policy, gateway::policy::Kind::resource)) {
    policy = policy_of(Statements(1, closing_statement("*")));
  }
  set_content(bucket, metadata::DOCUMENT_POLICY, std::move(policy));
}

void keep_common_policy(metadata::Bucket& bucket, const metadata::Bucket& later) {
  const std::string policy = content_of(bucket, metadata::DOCUMENT_POLICY);
  const std::string later_policy = content_of(later, metadata::DOCUMENT_POLICY);
  if (policy == later_policy) return;
  const Statements later_statements = statements_of(later_policy);
  Statements kept;
  for (const boost::json::value& statement : statements_of(policy)) {
    if (is_denial(statement) || std::ranges::count(later_statements, statement) != 0) add_statement(kept, statement);
  }
  for (const boost::json::value& statement : later_statements) {
    if (is_denial(statement)) add_statement(kept, statement);
  }
  set_statements(bucket, std::move(kept));
}

// Without them, the ACLs of objects grant nothing either.
void disable_acls(metadata::Bucket& bucket) {
  set_content(bucket, metadata::DOCUMENT_OWNERSHIP, {});
  set_content(bucket, metadata::DOCUMENT_ACL, {});
}

void keep_common_acl(metadata::Bucket& bucket, const metadata::Bucket& later) {
  const std::string acl = content_of(bucket, metadata::DOCUMENT_ACL), later_acl = content_of(later, metadata::DOCUMENT_ACL);
  set_content(bucket, metadata::DOCUMENT_ACL, common_acl(acl, later_acl, bucket.owner()));
  if (content_of(later, metadata::DOCUMENT_OWNERSHIP).empty()) disable_acls(bucket);
}

void keep_both_blocks(metadata::Bucket& bucket, const metadata::Bucket& later) {
  const std::string text = content_of(bucket, metadata::DOCUMENT_PUBLIC_ACCESS);
  const std::string later_text = content_of(later, metadata::DOCUMENT_PUBLIC_ACCESS);
  if (later_text.empty()) return;
  gateway::objects::PublicAccessBlock block = *gateway::objects::decode_public_access_block(later_text);
  if (!text.empty()) block.add(*gateway::objects::decode_public_access_block(text));
  set_content(bucket, metadata::DOCUMENT_PUBLIC_ACCESS, block.encode());
}

// An element of a Swift ACL may exclude what another one grants, so a changed ACL goes as a whole.
void keep_common_swift_grants(metadata::Bucket& bucket, const Container& later) {
  auto container = parsed_content<Container>(bucket, metadata::DOCUMENT_SWIFT);
  if (container.read_acl() != later.read_acl()) container.clear_read_acl();
  if (container.write_acl() != later.write_acl()) container.clear_write_acl();
  if (container.archive() != later.archive()) {
    container.clear_archive();
    container.clear_archive_history();
  }
  const Container earlier = container;
  container.clear_secrets();
  for (const metadata::Pair& secret : earlier.secrets()) {
    const auto is_same = [&](const metadata::Pair& kept) {
      return kept.name() == secret.name() && kept.value() == secret.value();
    };
    if (std::ranges::any_of(later.secrets(), is_same)) *container.add_secrets() = secret;
  }
  set_content(bucket, metadata::DOCUMENT_SWIFT, container.SerializeAsString());
}

// Of a disk or a share.
template <class Shared>
void keep_common_roles(Shared& last, const Shared& earlier) {
  for (Member& member : std::exchange(*last.mutable_members(), {})) {
    const auto was = std::ranges::find(earlier.members(), member.id(), &Member::id);
    if (was == earlier.members().end()) continue;
    member.set_role(std::min(member.role(), was->role()));
    *last.add_members() = std::move(member);
  }
}

void keep_common_members(metadata::Bucket& bucket, const metadata::Bucket& later) {
  const auto earlier = parsed_content<Members>(bucket, metadata::DOCUMENT_MEMBERS);
  auto kept = parsed_content<Members>(later, metadata::DOCUMENT_MEMBERS);
  keep_common_roles(kept, earlier);
  for (gateway::objects::Share& share : std::exchange(*kept.mutable_shares(), {})) {
    const auto was = std::ranges::find(earlier.shares(), share.node(), &gateway::objects::Share::node);
    if (was == earlier.shares().end()) continue;
    keep_common_roles(share, *was);
    if (!share.members().empty()) *kept.add_shares() = std::move(share);
  }
  set_content(bucket, metadata::DOCUMENT_MEMBERS, kept.SerializeAsString());
}

std::string describe_member(const Member& member, const gateway::iam::TenantView* tenant) {
  std::string name = member.id();
  if (tenant != nullptr) {
    if (const gateway::iam::User* const user = tenant->user(member.id())) name = user->name();
    for (const auto& [key, group] : tenant->data().groups.all()) {
      if (group->id() == member.id()) name = "the group " + group->name();
    }
  }
  const std::string role = gateway::objects::Role_Name(member.role());
  return fmt::format("{} as {}", name, to_lower(role.substr(role.find('_') + 1)));
}

// Of a user, or of a tenant's root.
template <class Holder>
void keep_common_keys(Holder& holder, const Holder& later, std::vector<std::string>& notes) {
  for (gateway::iam::AccessKey& key : *holder.mutable_keys()) {
    const auto kept = std::ranges::find(later.keys(), key.id(), &gateway::iam::AccessKey::id);
    const bool is_kept =
        kept != later.keys().end() && !kept->inactive() && kept->secret() == key.secret() && kept->policy() == key.policy();
    if (is_kept || key.inactive()) continue;
    key.set_inactive(true);
    notes.push_back(fmt::format("the key {} of {} is inactive, as it was revoked or changed later", key.id(), holder.name()));
  }
}

void keep_common_tenant(gateway::iam::Tenant& tenant, const gateway::iam::Tenant& later, std::vector<std::string>& notes) {
  keep_common_keys(tenant, later, notes);
  for (gateway::iam::AdminKey& key : std::exchange(*tenant.mutable_admin_keys(), {})) {
    const auto is_same = [&key](const gateway::iam::AdminKey& kept) { return kept.key().id() == key.key().id(); };
    if (std::ranges::any_of(later.admin_keys(), is_same)) {
      *tenant.add_admin_keys() = std::move(key);
    } else {
      notes.push_back(fmt::format("the admin key {} is left out, as it was revoked later", key.name()));
    }
  }
}

void keep_common_user(gateway::iam::User& user, const gateway::iam::User& later, std::vector<std::string>& notes) {
  if (!user.disabled() && (later.id() != user.id() || later.disabled())) {
    user.set_disabled(true);
    notes.push_back(fmt::format("the user {} is disabled, as it was disabled or deleted later", user.name()));
  }
  if (later.id() != user.id()) return;
  keep_common_keys(user, later, notes);
  // A binding that was corrected must not let the other person in again.
  user.set_external_id(later.external_id());
  user.clear_openid();
  if (later.has_openid()) (*user.mutable_openid() = later.openid()).clear_refresh_token();
  if (user.has_password() && user.password().verifier() != later.password().verifier()) {
    user.clear_password();
    notes.push_back(fmt::format("the user {} needs a new password, as it was changed later", user.name()));
  }
}

}  // namespace

std::string common_acl(std::string_view one, std::string_view other, std::string_view owner) {
  if (one == other) return std::string(one);
  gateway::objects::Acl acl = gateway::objects::acl_of_object(one, owner);
  const gateway::objects::Acl others = gateway::objects::acl_of_object(other, owner);
  std::erase_if(acl.grants, [&](const gateway::objects::Grant& grant) { return std::ranges::count(others.grants, grant) == 0; });
  return acl.grants.empty() || acl.is_private_to(owner) ? std::string() : acl.encode();
}

void keep_common_rights(metadata::Bucket& bucket, const metadata::Bucket& later) {
  keep_common_policy(bucket, later);
  keep_common_acl(bucket, later);
  keep_both_blocks(bucket, later);
  keep_common_swift_grants(bucket, parsed_content<Container>(later, metadata::DOCUMENT_SWIFT));
  keep_common_members(bucket, later);
}

void keep_common_links(Snapshot& snapshot, const Snapshot& later, std::uint64_t disk) {
  gateway::links::Record link;
  std::set<std::string> earlier;
  for (std::string& saved : std::exchange(*snapshot.mutable_links(), {})) {
    if (link.ParseFromString(saved) && link.bucket() == disk) {
      earlier.insert(link.id());
    } else {
      snapshot.add_links(std::move(saved));
    }
  }
  for (const std::string& saved : later.links()) {
    if (link.ParseFromString(saved) && earlier.contains(link.id())) snapshot.add_links(saved);
  }
}

std::vector<std::string> keep_common_credentials(Snapshot& snapshot, const Snapshot& later) {
  std::map<std::string, std::string> values;
  for (const metadata::Record& record : later.accounts()) values[record.key()] = record.value();
  std::vector<std::string> notes;
  for (metadata::Record& record : *snapshot.mutable_accounts()) {
    const auto reduce = [&]<class Entity>(void (*keep)(Entity&, const Entity&, std::vector<std::string>&)) {
      Entity entity, last;
      if (!entity.ParseFromString(record.value()) || !last.ParseFromString(values[record.key()])) return;
      keep(entity, last, notes);
      record.set_value(entity.SerializeAsString());
    };
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    if (name.kind == "user") reduce(&keep_common_user);
    if (name.kind == "tenant") reduce(&keep_common_tenant);
  }
  return notes;
}

void close_as_copy(metadata::Bucket& bucket, std::string_view name) {
  using gateway::objects::name_in_tenant;
  const std::string policy =
      rename_in_policy(content_of(bucket, metadata::DOCUMENT_POLICY), name_in_tenant(bucket.name()), name_in_tenant(name));
  Statements denials;
  for (const boost::json::value& statement : statements_of(policy)) {
    if (is_denial(statement)) add_statement(denials, statement);
  }
  add_statement(denials, closing_statement(name_in_tenant(name)));
  set_statements(bucket, std::move(denials));
  disable_acls(bucket);
  keep_common_swift_grants(bucket, Container());
  auto members = parsed_content<Members>(bucket, metadata::DOCUMENT_MEMBERS);
  members.clear_members();
  members.clear_shares();
  set_content(bucket, metadata::DOCUMENT_MEMBERS, members.SerializeAsString());
}

void add_reader(metadata::Bucket& copy, const std::string& user_id) {
  auto members = parsed_content<Members>(copy, metadata::DOCUMENT_MEMBERS);
  members.clear_title();
  Member& reader = *members.add_members();
  reader.set_id(user_id);
  reader.set_role(gateway::objects::ROLE_READER);
  set_content(copy, metadata::DOCUMENT_MEMBERS, members.SerializeAsString());
}

std::string access_note(const Job& job, const metadata::Bucket& saved) {
  const std::string_view name = gateway::objects::name_in_tenant(job.target());
  if (job.kind() == KIND_IN_PLACE) {
    return fmt::format(
        "{} keeps its present policy, members and links. A deleted object gets back the ACL grants and links "
        "that were not revoked",
        name);
  }
  if (job.target() == job.bucket()) {
    return fmt::format(
        "{} gets only the grants that it had both at that time and in its last backed-up configuration. IAM "
        "policies that cover it apply",
        name);
  }
  if (!job.reader().empty()) return fmt::format("the chosen user finds the disk {} among their disks, and can read it", name);
  const std::string advice =
      metadata::is_disk(saved.id())
          ? fmt::format("To let a user read all of it: gabion admin disk share {} --tenant {} --user USER --role reader", name,
                        saved.owner())
          : fmt::format(
                "To open it to all whose IAM policies cover it, run as that user: aws s3api delete-bucket-policy --bucket {}",
                name);
  return fmt::format(
      "only the root user of the tenant {} can use {}, as policies that name the original do not hold for a copy. {}",
      saved.owner(), name, advice);
}

std::string describe_grants(const metadata::Bucket& bucket, const Snapshot& snapshot, const gateway::iam::TenantView* tenant) {
  std::vector<std::string> grants;
  const auto members = parsed_content<Members>(bucket, metadata::DOCUMENT_MEMBERS);
  const int count = members.members_size();
  grants.reserve(kMembersNamed);
  for (int i = 0; i < std::min(count, kMembersNamed); ++i) grants.push_back(describe_member(members.members(i), tenant));
  if (count > kMembersNamed) grants.push_back(fmt::format("{} more members", count - kMembersNamed));
  if (members.shares_size() != 0)
    grants.push_back(fmt::format("the members of {} shared folders or files", members.shares_size()));
  if (!bucket.home_of().empty()) grants.emplace_back("the user whose home it is");
  const std::string text = content_of(bucket, metadata::DOCUMENT_POLICY);
  if (!std::ranges::all_of(statements_of(text), is_denial)) {
    const auto policy = gateway::policy::parse(text, gateway::policy::Kind::resource);
    grants.emplace_back(policy && (*policy)->is_public() ? "a PUBLIC bucket policy" : "a bucket policy");
  }
  if (!content_of(bucket, metadata::DOCUMENT_ACL).empty()) grants.emplace_back("a bucket ACL");
  if (!content_of(bucket, metadata::DOCUMENT_OWNERSHIP).empty()) grants.emplace_back("the ACLs of its objects");
  const auto container = parsed_content<Container>(bucket, metadata::DOCUMENT_SWIFT);
  if (!container.read_acl().empty() || !container.write_acl().empty()) grants.emplace_back("Swift ACLs");
  if (!container.secrets().empty()) grants.emplace_back("TempURL keys");
  gateway::links::Record link;
  const auto is_own = [&](const std::string& saved) { return link.ParseFromString(saved) && link.bucket() == bucket.id(); };
  const auto links = std::ranges::count_if(snapshot.links(), is_own);
  if (links != 0) grants.push_back(fmt::format("{} share link{}", links, links == 1 ? "" : "s"));
  return grants.empty() ? "none" : fmt::format("{}", fmt::join(grants, ", "));
}

}  // namespace gabion::backup::restore
