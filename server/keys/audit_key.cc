#include "server/keys/audit_key.h"

#include "common/encoding.h"
#include "gateway/audit/chain.h"
#include "server/keys/kept_text.h"
#include "server/keys/master_key.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kPurpose = "gabion audit key";

// Nothing when there is none yet.
Result<std::optional<std::string>> read_wrapped(const std::vector<Disk*>& drives, const NodeKey& node_key) {
  const auto text = read_kept(drives, kAuditKeyFile, node_key);
  if (!text) return std::optional<std::string>();
  auto wrapped = hex_decode(*text);
  if (!wrapped) return Error(Errc::corrupt, "the audit log key is corrupt");
  return wrapped;
}

}  // namespace

Result<SecretKey> load_audit_key(const std::vector<Disk*>& drives, const NodeKey& node_key, const MasterKeys& master,
                                 const ClusterId& cluster, Rng& rng) {
  TRY(auto wrapped, read_wrapped(drives, node_key));
  if (!wrapped) wrapped = wrap_key(master, gateway::audit::signing_seed(master.current(), cluster), kPurpose, rng);
  const auto key = unwrap_key(master, *wrapped, kPurpose);
  if (!key) return wrong_master_key();
  TRY_OK(keep_text(drives, kAuditKeyFile, node_key, hex_encode(as_bytes(*wrapped))));
  return *key;
}

Result<void> wrap_audit_key_anew(const std::vector<Disk*>& drives, const NodeKey& node_key, const MasterKeys& master, Rng& rng) {
  TRY(auto wrapped, read_wrapped(drives, node_key));
  if (!wrapped) return {};
  TRY(const bool changed, wrap_anew(master, *wrapped, kPurpose, rng));
  return changed ? keep_text(drives, kAuditKeyFile, node_key, hex_encode(as_bytes(*wrapped))) : Result<void>();
}

}  // namespace gabion::serve
