#include "gateway/nextcloud/routes.h"

namespace gabion::gateway::nextcloud {
namespace {

using enum Route::Access;
using usage::RequestKind;

constexpr Route kAppRoutes[] = {
    {user, "REPORT", "remote.php/dav/files/*/...", "ListFavorites", RequestKind::free, report_favorites},
    {user, "", "remote.php/dav/files/*/...", "", RequestKind::free, serve_user_files},
    {user, "", "remote.php/webdav/...", "", RequestKind::free, serve_files},
    {user, "MKCOL", "remote.php/dav/uploads/*/*", "CreateMultipartUpload", RequestKind::write, begin_chunked_upload},
    {user, "PROPFIND", "remote.php/dav/uploads/*/*", "ListParts", RequestKind::write, list_chunks},
    {user, "DELETE", "remote.php/dav/uploads/*/*", "AbortMultipartUpload", RequestKind::erase, abort_chunked_upload},
    {user, "PUT", "remote.php/dav/uploads/*/*/*", "UploadPart", RequestKind::write, put_chunk},
    {user, "DELETE", "remote.php/dav/uploads/*/*/*", "DeletePart", RequestKind::erase, delete_chunk},
    {user, "MOVE", "remote.php/dav/uploads/*/*/.file", "CompleteMultipartUpload", RequestKind::write, finish_chunked_upload},
    {user, "", "remote.php/dav/files", "", RequestKind::free, serve_files},
    {open, "GET", "status.php", "GetStatus", RequestKind::free, show_status},
    {open, "", "204", "CheckConnectivity", RequestKind::free, show_connectivity},
    {open, "GET", "ocs/cloud/capabilities", "GetCapabilities", RequestKind::free, show_capabilities},
    {open, "GET", "", "OpenWebApplication", RequestKind::free, open_web_application},
    {open, "GET", "f/*", "OpenWebApplication", RequestKind::free, open_web_application},
    {open, "POST", "login/v2", "BeginSignIn", RequestKind::free, begin_sign_in},
    {open, "POST", "login/v2/poll", "PollSignIn", RequestKind::free, poll_sign_in},
    {user, "DELETE", "ocs/core/apppassword", "DeleteDevice", RequestKind::free, revoke_app_password},
    {user, "GET", "ocs/cloud/user", "GetUser", RequestKind::free, show_user},
    {user, "GET", "ocs/cloud/users/*", "GetUser", RequestKind::free, show_user},
    {user, "GET", "core/preview", "GetThumbnail", RequestKind::read, get_preview},
    {user, "GET", "core/preview.png", "GetThumbnail", RequestKind::read, get_preview},
    {user, "GET", "apps/files/api/v1/thumbnail/*/*/...", "GetThumbnail", RequestKind::read, get_thumbnail},
    {user, "PROPFIND", "remote.php/dav/trashbin/*/trash", "ListTrash", RequestKind::free, list_trash},
    {user, "PROPFIND", "remote.php/dav/trashbin/*/trash/*/...", "ListTrash", RequestKind::write, list_trash},
    {user, "MOVE", "remote.php/dav/trashbin/*/trash/*/...", "RestoreNode", RequestKind::write, restore_from_trash},
    {user, "DELETE", "remote.php/dav/trashbin/...", "PurgeTrash", RequestKind::erase, refuse_erasure},
    {user, "PROPFIND", "remote.php/dav/versions/*/versions/*", "ListHistory", RequestKind::write, list_versions},
    {user, "GET", "remote.php/dav/versions/*/versions/*/*", "GetContent", RequestKind::read, get_version},
    {user, "MOVE", "remote.php/dav/versions/*/versions/*/*", "RevertFile", RequestKind::write, restore_version},
    {user, "DELETE", "remote.php/dav/versions/...", "PurgeHistory", RequestKind::erase, refuse_erasure},
    {user, "SEARCH", "remote.php/dav", "Search", RequestKind::free, search_files},
    {user, "GET", "ocs/search/providers", "ListSearchProviders", RequestKind::free, list_search_providers},
    {user, "GET", "ocs/search/providers/files/search", "Search", RequestKind::free, search_by_provider},
    {user, "GET", "ocs/apps/files_sharing/api/v1/shares", "ListLinks", RequestKind::free, list_shares},
    {user, "POST", "ocs/apps/files_sharing/api/v1/shares", "CreateLink", RequestKind::write, create_share},
    {user, "GET", "ocs/apps/files_sharing/api/v1/shares/*", "GetLink", RequestKind::read, get_share},
    {user, "PUT", "ocs/apps/files_sharing/api/v1/shares/*", "PutLink", RequestKind::write, change_share},
    {user, "DELETE", "ocs/apps/files_sharing/api/v1/shares/*", "DeleteLink", RequestKind::erase, delete_share},
    {user, "GET", "ocs/apps/files_sharing/api/v1/sharees", "FindPeople", RequestKind::free, list_sharees},
    {user, "", "remote.php/dav", "", RequestKind::free, serve_files},
};

}  // namespace

std::span<const Route> all_routes() { return kAppRoutes; }

}  // namespace gabion::gateway::nextcloud
