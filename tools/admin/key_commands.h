// The commands of the key store and of what is destroyed for good, as those in commands.h.
#pragma once

#include <string>

#include "tools/admin/backups.h"
#include "tools/admin/session.h"

namespace gabion::admin {

int kms_list(Session& session);
int kms_show(Session& session, Answer answer);  // prints the key in the answer
// `key` is an id, or TENANT or TENANT/NAME.
int kms_destroy(Session& session, const std::string& key, const std::string& confirm, BackupsWish backups);

struct DestructionWish {
  std::string tenant;
  std::string bucket, object;  // empty: all of the tenant, or of the bucket
  std::string confirm;         // the name once more; empty: it is asked for
  BackupsWish backups;
};
int destroy(Session& session, const DestructionWish& wish);
int tenant_delete_with_data(Session& session, const std::string& name, const std::string& confirm, BackupsWish backups);

int receipt_key(Session& session);
int receipt_show(Session& session, const std::string& id);
int receipt_verify(Session& session, const std::string& file, const std::string& key);

}  // namespace gabion::admin
