#include "maintenance/backup/restore/snapshot.h"

#include <fmt/format.h>

#include "gateway/iam/record_names.h"
#include "gateway/iam/tenant_secrets.h"

namespace gabion::backup::restore {
namespace {

// A restore must not bring back a one-time secret that was used after the backup.
void drop_transient(gateway::iam::Tenant& tenant) { tenant.clear_device_approvals(); }
void drop_transient(gateway::iam::User& user) {
  user.clear_password_link();
  user.clear_recovery_codes();
  user.clear_sessions();
  if (user.has_openid()) user.mutable_openid()->clear_refresh_token();
}
void drop_transient(gateway::iam::MfaDevice&) {}

template <class Entity>
Result<void> convert_entity(metadata::Record& record, const Convert& convert) {
  Entity entity;
  if (!entity.ParseFromString(record.value())) return Error(Errc::corrupt, "cannot decode the record " + record.key());
  gateway::iam::for_each_secret(entity, convert);
  drop_transient(entity);
  record.set_value(entity.SerializeAsString());
  return {};
}

}  // namespace

Result<Snapshot> parse_snapshot(std::string_view bytes) {
  Snapshot snapshot;
  if (!snapshot.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || snapshot.format() == 0) {
    return Error(Errc::corrupt, "cannot decode the repository's configuration snapshot");
  }
  if (snapshot.format() > kSnapshotFormat) {
    return Error(Errc::invalid, fmt::format("the configuration snapshot has format {}, which needs a newer release of Gabion",
                                            snapshot.format()));
  }
  return snapshot;
}

Result<void> convert_account_secrets(metadata::Record& record, const Convert& convert) {
  const std::string_view kind = gateway::iam::parse_record_name(record.key()).kind;
  if (kind == "tenant") return convert_entity<gateway::iam::Tenant>(record, convert);
  if (kind == "user") return convert_entity<gateway::iam::User>(record, convert);
  if (kind == "device") return convert_entity<gateway::iam::MfaDevice>(record, convert);
  return {};
}

const std::string* find_document(const metadata::Bucket& bucket, metadata::DocumentKind kind) {
  for (const metadata::Document& document : bucket.documents()) {
    if (document.kind() == kind) return &document.content();
  }
  return nullptr;
}

}  // namespace gabion::backup::restore
