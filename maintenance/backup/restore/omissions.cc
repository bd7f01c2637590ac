#include "maintenance/backup/restore/omissions.h"

#include <fmt/format.h>

#include <set>

#include "maintenance/backup/restore/saved_accounts.h"
#include "maintenance/remotes/alarm_record.h"
#include "metadata/tiers.h"

namespace gabion::backup::restore {
namespace {

void add_omission(Snapshot& out, Omission::Kind kind, std::string_view name, std::string_view tenant_id = {}) {
  Omission& omission = *out.add_omissions();
  omission.set_kind(kind);
  omission.set_name(std::string(name));
  omission.set_tenant_id(std::string(tenant_id));
}

std::string describe_omission(const Omission& omission, const SavedAccounts& accounts) {
  const std::string user = accounts.label("user", omission.tenant_id(), omission.name());
  switch (omission.kind()) {
    case Omission::EDGE:
      return fmt::format("the edge cache {}: add it again, and install its new configuration", omission.name());
    case Omission::IMPORT:
      return fmt::format(
          "the import from {}: start it again unless it was finished. It copies what clients wrote there "
          "after that time, so check the source first",
          omission.name());
    case Omission::PASSWORD_LINK: return fmt::format("the invitation or reset link of {}: create a new one", user);
    case Omission::RECOVERY_CODES: return fmt::format("the recovery codes of {}, who can create new ones", user);
    case Omission::ALARMS: return "the mail server and webhook: set them again with `gabion admin alarm`";
    default: return omission.name();
  }
}

}  // namespace

void note_service(std::string_view key, const std::string& value, Snapshot& out) {
  constexpr std::string_view kEdges = "edges/active/", kImports = "import/order/";
  if (key.starts_with(kEdges)) add_omission(out, Omission::EDGE, key.substr(kEdges.size()));
  if (key.starts_with(kImports)) add_omission(out, Omission::IMPORT, key.substr(kImports.size()));
  if (key == remotes::kAlarmSettingsRecord) add_omission(out, Omission::ALARMS, "");
  const bool is_definition =
      key.starts_with("backup/former/") || (key.starts_with("backup/name/") && key.ends_with("/definition"));
  BackupRecord record;
  if (is_definition && record.ParseFromString(value)) out.add_repositories(for_receipts(record.definition()).SerializeAsString());
}

void note_one_time_secrets(const metadata::Record& record, Snapshot& out) {
  const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
  gateway::iam::User user;
  if (name.kind != "user" || !user.ParseFromString(record.value())) return;
  if (user.has_password_link()) add_omission(out, Omission::PASSWORD_LINK, name.name, name.tenant);
  if (!user.recovery_codes().empty()) add_omission(out, Omission::RECOVERY_CODES, name.name, name.tenant);
}

Definition for_receipts(const Definition& definition) {
  Definition out;
  out.set_name(definition.name());
  out.set_repository(definition.repository());
  out.set_directory(definition.directory());
  out.set_remote(definition.remote());
  out.set_remote_path(definition.remote_path());
  out.set_tenant(definition.tenant());
  out.set_bucket(definition.bucket());
  return out;
}

std::vector<std::string> describe_omissions(const Snapshot& then, const Snapshot& newest) {
  const SavedAccounts earlier(then), later(newest);
  std::set<std::string> out;
  const auto add = [&](const Snapshot& snapshot, const SavedAccounts& accounts) {
    for (const Omission& omission : snapshot.omissions()) {
      if (omission.kind() != Omission::ALARMS || then.alarms().empty()) out.insert(describe_omission(omission, accounts));
    }
  };
  add(then, earlier);
  add(newest, later);
  for (const metadata::Record& record : newest.accounts()) {
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    if (name.kind == "former") continue;
    const bool is_default = name.kind == "tenant" && name.tenant == gateway::iam::kDefaultTenant;
    if (name.kind == "gone" || name.kind == "bucket" || is_default || earlier.find(record.key()) != nullptr) continue;
    out.insert(later.label(name.kind, name.tenant, name.name) + ", which was created after that time");
  }
  std::set<std::uint64_t> buckets;
  for (const metadata::Bucket& bucket : then.buckets()) buckets.insert(bucket.id());
  for (const metadata::Bucket& bucket : newest.buckets()) {
    if (!buckets.contains(bucket.id()))
      out.insert(fmt::format("the bucket {}, which was created after that time", bucket.name()));
  }
  return {out.begin(), out.end()};
}

std::vector<std::string> describe_tier_folders(const Snapshot& newest) {
  std::vector<std::string> out;
  for (const metadata::Tier& tier : newest.tiers()) {
    out.push_back(
        fmt::format("the folder {}/{:016x}/ of the class {}: this cluster neither reads nor erases it. Delete it at the "
                    "provider once the restore is complete and the old cluster is gone for good",
                    metadata::location_of(tier), tier.id(), tier.storage_class()));
  }
  return out;
}

}  // namespace gabion::backup::restore
