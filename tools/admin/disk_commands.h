// The commands of `gabion admin disk`, as those in commands.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

struct MemberWish {
  std::string user, group, id;  // at most one of them
  std::string role;
  std::optional<std::string> node;
  bool remove = false;
};

struct LinkWish {
  std::string access = "download";
  std::optional<std::string> code, expires, max_bytes;
  std::optional<std::int64_t> max_downloads, max_files;
};

// Empty: it stays as it is.
struct LinkRulesWish {
  std::string creators, code, uploads;
  std::optional<std::int64_t> max_days;
};

// What the command line gave. Each command reads its own part.
struct DiskWish {
  std::string tenant = "default";
  std::string disk;
  std::optional<std::int64_t> history_days, min_history_days;
  bool keep_all_versions = false;
  std::optional<std::string> path, title;
  std::string id;       // of a link, device or deletion
  std::string user;     // whose devices; empty: everyone's
  std::string confirm;  // the disk's name once more; empty: it is asked for
  MemberWish member;
  LinkWish link;
  LinkRulesWish rules;
};

int disk_list(Session& session, const DiskWish& wish);
int disk_create(Session& session, const DiskWish& wish);
int disk_set(Session& session, const DiskWish& wish);
int disk_share(Session& session, const DiskWish& wish);

int trash_list(Session& session, const DiskWish& wish);
int trash_restore(Session& session, const DiskWish& wish);
int trash_empty(Session& session, const DiskWish& wish);

int link_list(Session& session, const DiskWish& wish);
int link_create(Session& session, const DiskWish& wish);
int link_revoke(Session& session, const DiskWish& wish);
int link_rules(Session& session, const DiskWish& wish);

int device_list(Session& session, const DiskWish& wish);
int device_revoke(Session& session, const DiskWish& wish);

}  // namespace gabion::admin
