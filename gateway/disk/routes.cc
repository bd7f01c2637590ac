#include "gateway/disk/routes.h"

#include "gateway/disk/openapi_text.h"

namespace gabion::gateway::disk {
namespace {

task<Outcome<>> describe_api(const Service& /*service*/, Request& request) {
  co_return co_await request.respond(json::parse(kOpenApiText));
}

using enum Route::Scope;

constexpr Route kRoutes[] = {
    {open, "GET", "openapi.json", "DescribeApi", "", describe_api},
    {open, "POST", "login", "LogIn", "", log_in},
    {caller, "GET", "devices", "ListDevices", "", list_devices},
    {caller, "DELETE", "devices", "DeleteDevice", "id", delete_device},
    {caller, "GET", "disks", "ListDisks", "marks", list_disks},
    {caller, "POST", "disks", "CreateDisk", "", create_disk},
    {caller, "GET", "usage", "GetUsage", "", get_usage},
    {caller, "GET", "losses", "CountAccountLosses", "user group key", count_account_losses},
    {disk, "GET", "settings", "GetSettings", "", get_settings},
    {disk, "PUT", "settings", "PutSettings", "", put_settings},
    {whole_disk, "GET", "members", "ListMembers", "", list_members},
    {whole_disk, "PUT", "members", "PutMember", "", put_member},
    {whole_disk, "DELETE", "members", "DeleteMember", "user group id node path", delete_member},
    {whole_disk, "GET", "people", "FindPeople", "q", find_people},
    {disk, "DELETE", "membership", "LeaveDisk", "", leave_disk},
    {disk, "POST", "losses", "CountLosses", "", count_disk_losses},
    {disk, "GET", "access", "GetAccess", "node path", get_access},
    {whole_disk, "POST", "inspection", "InspectDisk", "", inspect_disk},
    {disk, "PUT", "seen", "MarkSeen", "node path up_to", mark_seen},
    {disk, "GET", "node", "GetNode", "node path marks", get_node},
    {disk, "GET", "children", "ListChildren", "node path page limit marks", list_children},
    {disk, "GET", "nodes", "ListNodes", "page limit locators", list_nodes},
    {disk, "GET", "changes", "ListChanges", "cursor wait limit locators before marks", list_changes},
    {disk, "GET", "restore-point", "GetRestorePoint", "cursor", get_restore_point},
    {disk, "GET", "search", "Search", "q page limit marks", search_names},
    {disk, "GET", "activity", "ListActivity", "node path page limit", list_activity},
    {disk, "GET", "history", "ListHistory", "node path page limit", list_history},
    {disk, "DELETE", "history", "PurgeHistory", "path all", purge_history},
    {disk, "GET", "space", "GetSpace", "node path", get_space},
    {disk, "GET", "trash", "ListTrash", "page limit path deletion", list_trash},
    {disk, "DELETE", "trash", "PurgeTrash", "path node deletion all", purge_trash},
    {whole_disk, "POST", "rewind", "Rewind", "", rewind_disk},
    {disk, "POST", "operations", "RunOperations", "", run_operations},
    {disk, "POST", "contents", "ReadContents", "", read_contents},
    {disk, "GET", "content", "GetContent", "node content digest locator name", get_content},
    {disk, "GET", "outline", "GetOutline", "path revision offset", get_outline},
    {disk, "GET", "favorites", "ListFavorites", "marks", list_favorites},
    {disk, "PUT", "favorites", "AddFavorite", "node path", add_favorite},
    {disk, "DELETE", "favorites", "DeleteFavorite", "node", delete_favorite},
    {disk, "POST", "moves", "MoveToDisk", "", move_to_disk},
    {disk, "GET", "moves", "ListMoves", "", list_moves},
    {disk, "DELETE", "moves", "DismissMove", "id", dismiss_move},
    {disk, "GET", "locks", "ListLocks", "", list_locks},
    {disk, "DELETE", "locks", "DeleteLock", "path", delete_lock},
    {disk, "GET", "approvals", "ListApprovals", "", list_approvals},
    {disk, "POST", "approvals", "AddApproval", "", add_approval},
    {disk, "POST", "instant", "UploadInstantly", "", upload_instantly},
    {disk, "PUT", "delta", "UploadDelta",
     "base base_revision size digest path if_revision mtime_ns mode node parent kms_key "
     "upload part staged staged_path staged_parts",
     upload_delta},
    {disk, "GET", "thumbnail", "GetThumbnail", "node path revision size page v", get_preview},
    {disk, "GET", "pdf", "GetPdf", "node path revision", get_preview},
    {disk, "GET", "zip", "DownloadZip", "node path only", download_zip},
    {whole_disk, "GET", "links", "ListLinks", "page limit", list_links},
    {whole_disk, "POST", "links", "CreateLink", "", create_link},
    {whole_disk, "DELETE", "links", "DeleteLink", "id", delete_link},
    {whole_disk, "GET", "link", "GetLink", "id", get_link},
    {whole_disk, "PUT", "link", "PutLink", "id", put_link},
    {whole_disk, "GET", "link-rules", "GetLinkRules", "", get_link_rules},
    {whole_disk, "PUT", "link-rules", "PutLinkRules", "", put_link_rules},
};

}  // namespace

std::span<const Route> all_routes() { return kRoutes; }

// Listings cost what writes do, as in S3. The change feed is a read, because every idle sync client polls it.
usage::RequestKind metered_kind(const Route& route) {
  if (route.method == "DELETE") return usage::RequestKind::erase;
  const bool lists = (route.operation.starts_with("List") && route.run != list_changes) || route.run == search_names;
  return route.method == "GET" && !lists ? usage::RequestKind::read : usage::RequestKind::write;
}

}  // namespace gabion::gateway::disk
