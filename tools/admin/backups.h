// What `destroy` does about copies of the drives from before, and says of them: see server/rotation/master_key_history.h.
#pragma once

#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

inline constexpr std::string_view kBackupsWarning =
    "the master key is rotated: ALL older copies of the drives become unreadable, and temporary credentials (STS) expire";
inline constexpr const char* kTrimVaultHelp =
    "rotate the Vault key and destroy its older versions: ALL OTHER DATA under that key is lost, even another cluster's";

struct BackupsWish {
  bool revoke = false;      // older copies of the drives are made useless, too
  bool trim_vault = false;  // where that takes it
};

// The receipt in an answer of the API; empty: there is none.
boost::json::object receipt_in(const boost::json::object& body);

// Before anything is destroyed: refuses where another master key would not help, and else warns.
int check_backups(Session& session, BackupsWish wish);
// Waits until the keys of an order are gone, and has the master key replaced. Fails while anything is left to be done.
int revoke_backups(Session& session, const std::string& order, BackupsWish wish);
// Has Vault's key rotated, the master key replaced by one that the new version wraps, and the older versions destroyed.
int trim_vault(Session& session);
// What is left, and what to do about it: lines for people.
std::string backups_text(const boost::json::object& receipt);

}  // namespace gabion::admin
