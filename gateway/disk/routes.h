// The routes of the disk API, as openapi.json describes them, and what they work on.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "gateway/disk/request.h"

namespace gabion::gateway::iam::api {
struct Backend;
}
namespace gabion::gateway::favorites {
class Store;
}
namespace gabion::gateway::files {
class RewindBudget;
}
namespace gabion::gateway::links {
class Links;
}
namespace gabion::gateway::moves {
class Mover;
}
namespace gabion::gateway::usage {
class Books;
}

namespace gabion::gateway::disk {

struct Quota {
  enum class Of : std::uint8_t { tenant, user, disk };
  std::uint64_t bytes = 0, used = 0;
};
// The quota on bytes of the caller, of its tenant, or of the disk whose record has the name `bucket`; absent if there is none.
using QuotaOf = std::function<std::optional<Quota>(Quota::Of of, const iam::Identity& caller, std::string_view bucket)>;

// Everything here outlives the requests, and is thread-safe.
struct Service {
  const objects::Layer& layer;
  const iam::api::Backend& accounts;
  links::Links& links;
  usage::Books& approvals;
  favorites::Store& favorites;
  moves::Mover& mover;
  files::RewindBudget& rewinds;
  const QuotaOf& quota_of;
};

struct Route {
  enum class Scope {
    open,        // /_disk/v1/NAME, without a signature
    caller,      // /_disk/v1/NAME, signed. The handler admits the call
    disk,        // /_disk/v1/DISK/NAME, signed, and admitted by Disks::open()
    whole_disk,  // the same, but not for a shared folder or file
  };
  using Handler = task<Outcome<>>(const Service& service, Request& request);

  Scope scope;
  std::string_view method, name;
  std::string_view operation;   // in the audit log, the metrics and openapi.json
  std::string_view parameters;  // the query parameters that it takes, separated by spaces
  Handler* run;
};

std::span<const Route> all_routes();
usage::RequestKind metered_kind(const Route& route);

// reading.cc
Route::Handler get_node, list_children, list_nodes, list_changes, get_restore_point, search_names, list_history;
// activity.cc
Route::Handler list_activity;
// recovery.cc
Route::Handler list_trash, purge_trash, purge_history, rewind_disk;
// operations.cc, contents.cc, instant.cc, delta.cc, outline.cc
Route::Handler run_operations, read_contents, upload_instantly, upload_delta, get_outline;
// content.cc
Route::Handler get_content;
// moves.cc, locks.cc
Route::Handler move_to_disk, list_moves, dismiss_move, list_locks, delete_lock;
// favorites.cc
Route::Handler list_favorites, add_favorite, delete_favorite;
// previews.cc
Route::Handler get_preview;
// approvals.cc
Route::Handler list_approvals, add_approval;
// disks.cc, members.cc
Route::Handler list_disks, create_disk, get_settings, put_settings, list_members, put_member, delete_member, find_people;
Route::Handler leave_disk;
// access.cc, marks.cc
Route::Handler get_access, inspect_disk, mark_seen;
// usage.cc, losses.cc
Route::Handler get_usage, get_space, count_disk_losses, count_account_losses;
// devices.cc
Route::Handler log_in, list_devices, delete_device;
// links.cc
Route::Handler list_links, create_link, get_link, put_link, delete_link, get_link_rules, put_link_rules, download_zip;

}  // namespace gabion::gateway::disk
