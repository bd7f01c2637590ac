#include "maintenance/backup/restore/rights.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/links/link.pb.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/bucket_access.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/members.pb.h"
#include "gateway/objects/names.h"
#include "gateway/policy/policy.h"
#include "maintenance/backup/restore/buckets.h"
#include "maintenance/backup/restore/saved_accounts.h"
#include "maintenance/backup/restore/statements.h"

namespace gabion::backup::restore {
namespace {

using gateway::objects::Container;
using gateway::objects::Member;
using gateway::objects::Members;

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
  const Statements earlier = statements_of(policy), kept = common_statements(earlier, statements_of(later_policy));
  if (policy != later_policy && kept != earlier) set_statements(bucket, kept);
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

void add_link_rules(gateway::objects::LinkRules& rules, const gateway::objects::LinkRules& other) {
  const bool allows_none = std::min(rules.least_role(), other.least_role()) == gateway::objects::ROLE_NONE;
  rules.set_least_role(allows_none ? gateway::objects::ROLE_NONE : std::max(rules.least_role(), other.least_role()));
  rules.set_code_required(rules.code_required() || other.code_required());
  rules.set_no_uploads(rules.no_uploads() || other.no_uploads());
  if (other.max_days() != 0 && (rules.max_days() == 0 || other.max_days() < rules.max_days()))
    rules.set_max_days(other.max_days());
}

// With the later counts and access code, and the limits of both.
gateway::links::Record common_link(const gateway::links::Record& earlier, gateway::links::Record link) {
  link.set_bucket(earlier.bucket());
  link.set_right(std::min(link.right(), earlier.right()));
  if (link.verifier().empty() && !earlier.verifier().empty()) {
    link.set_verifier(earlier.verifier());
    link.set_session_key(earlier.session_key());
  }
  const auto least = [](bool has_own, std::uint64_t own, std::uint64_t other) { return has_own ? std::min(own, other) : other; };
  if (earlier.has_expires_us()) link.set_expires_us(least(link.has_expires_us(), link.expires_us(), earlier.expires_us()));
  if (earlier.has_max_downloads()) {
    link.set_max_downloads(least(link.has_max_downloads(), link.max_downloads(), earlier.max_downloads()));
  }
  if (earlier.has_max_files()) link.set_max_files(least(link.has_max_files(), link.max_files(), earlier.max_files()));
  if (earlier.has_max_bytes()) link.set_max_bytes(least(link.has_max_bytes(), link.max_bytes(), earlier.max_bytes()));
  return link;
}

void keep_common_members(metadata::Bucket& bucket, const metadata::Bucket& later) {
  const auto earlier = parsed_content<Members>(bucket, metadata::DOCUMENT_MEMBERS);
  auto kept = parsed_content<Members>(later, metadata::DOCUMENT_MEMBERS);
  kept.set_title(earlier.title());
  keep_common_roles(kept, earlier);
  if (earlier.has_link_rules()) {
    if (!kept.has_link_rules()) *kept.mutable_link_rules() = earlier.link_rules();
    add_link_rules(*kept.mutable_link_rules(), earlier.link_rules());
  }
  for (gateway::objects::Share& share : std::exchange(*kept.mutable_shares(), {})) {
    const auto was = std::ranges::find(earlier.shares(), share.node(), &gateway::objects::Share::node);
    if (was == earlier.shares().end()) continue;
    keep_common_roles(share, *was);
    if (!share.members().empty()) *kept.add_shares() = std::move(share);
  }
  set_content(bucket, metadata::DOCUMENT_MEMBERS, kept.SerializeAsString());
}

std::string name_of_role(gateway::objects::Role role) {
  const std::string name = gateway::objects::Role_Name(role);
  return to_lower(name.substr(name.find('_') + 1));
}

std::string describe_member(const Member& member, const gateway::iam::TenantView* tenant) {
  std::string name = member.id();
  if (tenant != nullptr) {
    if (const gateway::iam::User* const user = tenant->user(member.id())) name = user->name();
    for (const auto& [key, group] : tenant->data().groups.all()) {
      if (group->id() == member.id()) name = "the group " + group->name();
    }
  }
  return fmt::format("{} as {}", name, name_of_role(member.role()));
}

// Of a disk or a share, which `where` names.
template <class Shared>
void describe_lost_roles(const Shared& earlier, const Shared& kept, const std::string& where, const SavedAccounts& accounts,
                         std::vector<std::string>& out) {
  for (const Member& member : earlier.members()) {
    const auto now = std::ranges::find(kept.members(), member.id(), &Member::id);
    const std::string who = accounts.label_of_id(member.id());
    if (who.empty() || (now != kept.members().end() && now->role() >= member.role())) continue;
    out.push_back(
        fmt::format("{} is no longer {} of {}. To undo: gabion admin disk share", who, name_of_role(member.role()), where));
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

std::string both_blocks(std::string_view one, std::string_view other) {
  if (other.empty() || one == other) return std::string(one);
  gateway::objects::PublicAccessBlock block = *gateway::objects::decode_public_access_block(other);
  if (!one.empty()) block.add(*gateway::objects::decode_public_access_block(one));
  return block.encode();
}

void keep_common_rights(metadata::Bucket& bucket, const metadata::Bucket& later) {
  keep_common_policy(bucket, later);
  keep_common_acl(bucket, later);
  set_content(
      bucket, metadata::DOCUMENT_PUBLIC_ACCESS,
      both_blocks(content_of(bucket, metadata::DOCUMENT_PUBLIC_ACCESS), content_of(later, metadata::DOCUMENT_PUBLIC_ACCESS)));
  keep_common_swift_grants(bucket, parsed_content<Container>(later, metadata::DOCUMENT_SWIFT));
  keep_common_members(bucket, later);
}

std::vector<std::string> describe_lost_rights(const metadata::Bucket& earlier, const metadata::Bucket& kept,
                                              const SavedAccounts& accounts) {
  std::vector<std::string> out;
  const std::string label = fmt::format("the {} {}", metadata::is_disk(earlier.id()) ? "disk" : "bucket", earlier.name());
  const auto differs = [&](metadata::DocumentKind kind) { return content_of(earlier, kind) != content_of(kept, kind); };
  if (differs(metadata::DOCUMENT_POLICY)) {
    const std::string policy = content_of(earlier, metadata::DOCUMENT_POLICY);
    out.push_back(
        fmt::format("the policy of {} keeps its later restrictions. It was: {}", label, policy.empty() ? "none" : policy));
  }
  if (differs(metadata::DOCUMENT_OWNERSHIP)) {
    out.push_back(fmt::format("the ACLs of {} are disabled", label));
  } else if (differs(metadata::DOCUMENT_ACL)) {
    out.push_back(fmt::format("the ACL of {} lacks the grants that were removed later", label));
  }
  if (differs(metadata::DOCUMENT_PUBLIC_ACCESS)) out.push_back(fmt::format("{} keeps its later public access block", label));
  if (differs(metadata::DOCUMENT_SWIFT)) {
    out.push_back(fmt::format("{} lacks the Swift ACLs, TempURL keys or archive container that were changed later", label));
  }
  const auto members = parsed_content<Members>(earlier, metadata::DOCUMENT_MEMBERS);
  const auto left = parsed_content<Members>(kept, metadata::DOCUMENT_MEMBERS);
  describe_lost_roles(members, left, label, accounts, out);
  for (const gateway::objects::Share& share : members.shares()) {
    const auto now = std::ranges::find(left.shares(), share.node(), &gateway::objects::Share::node);
    describe_lost_roles(share, now == left.shares().end() ? gateway::objects::Share() : *now,
                        fmt::format("the share {} on {}", share.label(), label), accounts, out);
  }
  if (members.has_link_rules() != left.has_link_rules() ||
      members.link_rules().SerializeAsString() != left.link_rules().SerializeAsString()) {
    out.push_back(fmt::format("{} keeps its later rules for links", label));
  }
  return out;
}

std::vector<std::string> keep_common_links(Snapshot& snapshot, const Snapshot& later, const std::set<std::uint64_t>& disks) {
  std::vector<std::string> revoked;
  if (disks.empty()) return revoked;
  gateway::links::Record link;
  std::map<std::string, gateway::links::Record> remaining;
  for (const std::string& saved : later.links()) {
    if (link.ParseFromString(saved)) remaining[link.id()] = link;
  }
  for (std::string& saved : std::exchange(*snapshot.mutable_links(), {})) {
    if (!link.ParseFromString(saved) || !disks.contains(link.bucket())) {
      snapshot.add_links(std::move(saved));
    } else if (const auto found = remaining.find(link.id()); found != remaining.end()) {
      snapshot.add_links(common_link(link, found->second).SerializeAsString());
    } else {
      revoked.push_back(fmt::format("the share link {} to '{}' on the disk {} is left out. Its creator {} can make a new one",
                                    link.id(), link.path(), link.disk(), link.creator().name()));
    }
  }
  return revoked;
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
