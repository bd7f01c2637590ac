// The documents of the admin API about disks, their members, trash and links, and devices: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/accounts/account_documents.h"
#include "server/admin/described.h"

namespace gabion::serve::doc {

struct Disk {
  std::string name, tenant;
  std::optional<std::uint64_t> history_days, min_history_days;
};
BOOST_DESCRIBE_STRUCT(Disk, (), (name, tenant, history_days, min_history_days))

struct DiskRequest {
  std::string name;
  std::optional<std::uint64_t> history_days;
  std::optional<std::string> title;
};
BOOST_DESCRIBE_STRUCT(DiskRequest, (), (name, history_days, title))

struct DiskChange {
  std::optional<std::uint64_t> history_days, min_history_days;
  std::optional<bool> keep_all_versions;  // removes the minimum
  std::optional<std::string> title;       // an empty one removes it
};
BOOST_DESCRIBE_STRUCT(DiskChange, (), (history_days, min_history_days, keep_all_versions, title))

struct ListedDisk {
  std::string name;
  std::uint64_t bytes = 0, objects = 0;
  std::optional<std::string> home_of_id, home_of;
  std::optional<std::uint64_t> history_days;
  Time created;
  std::optional<std::uint64_t> stored_bytes;  // with trash, history and unfinished uploads
  std::optional<std::uint64_t> min_history_days;
  std::optional<std::string> title;
  std::optional<std::uint64_t> upload_bytes;  // of stored_bytes, those of unfinished uploads
};
BOOST_DESCRIBE_STRUCT(ListedDisk, (),
                      (name, bytes, objects, home_of_id, home_of, history_days, created, stored_bytes, min_history_days, title,
                       upload_bytes))

struct DiskList {
  std::vector<ListedDisk> items;
};
BOOST_DESCRIBE_STRUCT(DiskList, (), (items))

BOOST_DEFINE_ENUM_CLASS(MemberKind, user, group)

BOOST_DEFINE_ENUM_CLASS(DiskRole, reader, editor, manager)

struct Member {
  std::string id;
  MemberKind kind{};
  std::optional<std::string> name;
  DiskRole role{};
  std::optional<std::string> display_name;
  std::optional<bool> departed;
};
BOOST_DESCRIBE_STRUCT(Member, (), (id, kind, name, role, display_name, departed))

// A folder or file with members of its own.
struct Share {
  std::string name, node;
  std::optional<std::string> path;  // absent while it is deleted
  std::vector<Member> members;
};
BOOST_DESCRIBE_STRUCT(Share, (), (name, node, path, members))

struct MemberList {
  std::vector<Member> items;
  std::optional<std::vector<Share>> shares;
};
BOOST_DESCRIBE_STRUCT(MemberList, (), (items, shares))

// Exactly one of `user`, `group` and `id`. With `path` or `node`, of that folder or file.
struct MemberName {
  std::optional<std::string> user, group, id, path, node;
};
BOOST_DESCRIBE_STRUCT(MemberName, (), (user, group, id, path, node))

// Either `user` or `group`.
struct MemberRequest {
  std::optional<std::string> user, group, path;
  DiskRole role{};
};
BOOST_DESCRIBE_STRUCT(MemberRequest, (), (user, group, role, path))

BOOST_DEFINE_ENUM_CLASS(EntryType, file, folder)

struct TrashItem {
  std::string path;
  EntryType type{};
  std::optional<std::uint64_t> bytes;
  Time deleted;
  std::optional<std::string> deletion;
};
BOOST_DESCRIBE_STRUCT(TrashItem, (), (path, type, bytes, deleted, deletion))

struct TrashList {
  std::vector<TrashItem> items;
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(TrashList, (), (items, next))

struct RestoreRequest {
  std::string path;
  std::optional<std::string> deletion;
};
BOOST_DESCRIBE_STRUCT(RestoreRequest, (), (path, deletion))

struct Restored {
  std::string path;
};
BOOST_DESCRIBE_STRUCT(Restored, (), (path))

// Either `path` or `all`.
struct EraseRequest {
  std::optional<std::string> path;
  std::optional<bool> all;
};
BOOST_DESCRIBE_STRUCT(EraseRequest, (), (path, all))

struct Erased {
  std::uint64_t versions = 0;
};
BOOST_DESCRIBE_STRUCT(Erased, (), (versions))

struct Link {
  std::string id;
  std::optional<std::string> path, former_path;
  EntryType type{};
  std::string access;
  bool has_code = false;
  std::string creator;
  Time created;
  std::optional<Time> expires;
  bool expired = false;
  std::optional<std::string> dead, reason;
  std::optional<bool> depends_on_address;
  std::uint64_t downloads = 0;
  std::optional<std::uint64_t> max_downloads;
  std::uint64_t uploaded_files = 0;
  std::optional<std::uint64_t> max_files;
  std::uint64_t uploaded_bytes = 0;
  std::optional<std::uint64_t> max_bytes;
  std::uint64_t wrong_codes = 0;
};
BOOST_DESCRIBE_STRUCT(Link, (),
                      (id, path, former_path, type, access, has_code, creator, created, expires, expired, dead, reason,
                       depends_on_address, downloads, max_downloads, uploaded_files, max_files, uploaded_bytes, max_bytes,
                       wrong_codes))

struct LinkList {
  std::vector<Link> items;
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(LinkList, (), (items, next))

struct LinkRequest {
  std::string path;
  std::optional<std::string> access, access_code;  // not "code": the audit log records members of that name
  std::optional<std::string> expires;              // a time, or "never"
  std::optional<std::uint64_t> max_downloads, max_files, max_bytes;
};
BOOST_DESCRIBE_STRUCT(LinkRequest, (), (path, access, access_code, expires, max_downloads, max_files, max_bytes))

struct NewLink : Link {
  std::string url;
};
BOOST_DESCRIBE_STRUCT(NewLink, (Link), (url))

// In the order of objects::Role.
BOOST_DEFINE_ENUM_CLASS(LinkCreators, nobody, readers, editors, managers)

struct LinkRules {
  LinkCreators creators{};
  bool code_required = false;
  std::uint64_t max_days = 0;  // 0: no limit
  bool uploads = false;
};
BOOST_DESCRIBE_STRUCT(LinkRules, (), (creators, code_required, max_days, uploads))

// What is absent stays as it is.
struct LinkRulesChange {
  std::optional<LinkCreators> creators;
  std::optional<bool> code_required;
  std::optional<std::uint64_t> max_days;
  std::optional<bool> uploads;
};
BOOST_DESCRIBE_STRUCT(LinkRulesChange, (), (creators, code_required, max_days, uploads))

struct Device {
  std::string id, user, name;
  Enablement state{};
  Time created;
  std::optional<Time> last_used;
};
BOOST_DESCRIBE_STRUCT(Device, (), (id, user, name, state, created, last_used))

struct DeviceList {
  std::vector<Device> items;
};
BOOST_DESCRIBE_STRUCT(DeviceList, (), (items))

inline constexpr Operation<DiskList> kListDisks{"GET", "tenants/{tenant}/disks", "ListDisks", "A tenant's disks."};
inline constexpr Operation<Disk, DiskRequest> kCreateDisk{"POST", "tenants/{tenant}/disks", "CreateDisk", "Create a disk."};
inline constexpr Operation<Disk, DiskChange> kChangeDisk{"POST", "tenants/{tenant}/disks/{disk}/change", "ChangeDisk",
                                                         "Set the display name, or the retention of trash and history."};
inline constexpr Operation<MemberList> kListMembers{"GET", "tenants/{tenant}/disks/{disk}/members", "ListMembers",
                                                    "A disk's members."};
inline constexpr Operation<MemberList, MemberRequest> kSetMember{"POST", "tenants/{tenant}/disks/{disk}/members", "SetMember",
                                                                 "Add a member or change its role."};
inline constexpr Operation<MemberList, MemberName> kRemoveMember{"POST", "tenants/{tenant}/disks/{disk}/members/remove",
                                                                 "RemoveMember", "Remove a member."};
inline constexpr Operation<TrashList> kListTrash{"GET", "tenants/{tenant}/disks/{disk}/trash", "ListTrash",
                                                 "The first page of the trash."};
inline constexpr Operation<TrashList> kListMoreTrash{"GET", "tenants/{tenant}/disks/{disk}/trash/pages/{next}", "ListMoreTrash",
                                                     "A further page."};
inline constexpr Operation<Restored, RestoreRequest> kRestoreFromTrash{"POST", "tenants/{tenant}/disks/{disk}/trash/restore",
                                                                       "RestoreFromTrash", "Restore a file or folder."};
inline constexpr Operation<Erased, EraseRequest> kEmptyTrash{"POST", "tenants/{tenant}/disks/{disk}/trash/empty", "EmptyTrash",
                                                             "Erase one item of the trash, or all."};
inline constexpr Operation<LinkList> kListLinks{"GET", "tenants/{tenant}/disks/{disk}/links", "ListLinks",
                                                "The first page of share links."};
inline constexpr Operation<LinkList> kListMoreLinks{"GET", "tenants/{tenant}/disks/{disk}/links/pages/{next}", "ListMoreLinks",
                                                    "A further page."};
inline constexpr Operation<NewLink, LinkRequest> kCreateLink{"POST", "tenants/{tenant}/disks/{disk}/links", "CreateLink",
                                                             "Create a share link."};
inline constexpr Operation<Deleted> kRevokeLink{"POST", "tenants/{tenant}/disks/{disk}/links/{id}/revoke", "RevokeLink",
                                                "Revoke a share link."};
inline constexpr Operation<LinkRules> kGetLinkRules{"GET", "tenants/{tenant}/disks/{disk}/link-rules", "GetLinkRules",
                                                    "Who may make share links, and with what limits."};
inline constexpr Operation<LinkRules, LinkRulesChange> kChangeLinkRules{
    "POST", "tenants/{tenant}/disks/{disk}/link-rules", "ChangeLinkRules", "Change the rules, also for existing links."};
inline constexpr Operation<DeviceList> kListDevices{"GET", "tenants/{tenant}/devices", "ListDevices",
                                                    "The devices of all users."};
inline constexpr Operation<DeviceList> kListUserDevices{"GET", "tenants/{tenant}/devices/users/{user}", "ListUserDevices",
                                                        "The devices of one user."};
inline constexpr Operation<Deleted> kRevokeDevice{"POST", "tenants/{tenant}/devices/{id}/revoke", "RevokeDevice",
                                                  "Revoke a device."};

}  // namespace gabion::serve::doc
