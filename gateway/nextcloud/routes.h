// The routes of Nextcloud's dialect, and what they work on. Each sends the response unless it fails. References must outlive the
// tasks.
#pragma once

#include <span>
#include <string_view>

#include "gateway/nextcloud/request.h"
#include "gateway/webdav/methods.h"

namespace gabion::gateway::iam::api {
struct Backend;
}
namespace gabion::gateway::favorites {
class Store;
}
namespace gabion::gateway::links {
class Links;
}

namespace gabion::gateway::nextcloud {

class UserTrees;

// Everything here outlives the requests, and is thread-safe.
struct Service {
  const objects::Layer& layer;
  const webdav::Service webdav;
  UserTrees& trees;
  const iam::api::Backend& accounts;
  favorites::Store& favorites;
  links::Links& links;
};

struct Route {
  enum class Access { open, user };

  Access access;
  std::string_view method;     // empty: any
  std::string_view pattern;    // see match_segments(); "ocs" stands for "ocs/v1.php" and "ocs/v2.php"
  std::string_view operation;  // for the audit log; empty: the WebDAV method, which also decides the kind
  usage::RequestKind kind;
  task<Outcome<>> (*run)(const Service& service, Request& request);
};

// The first that fits a request serves it.
std::span<const Route> all_routes();

// files.cc. The arguments are the names of a path, after the user's name in the second form.
task<Outcome<>> serve_files(const Service& service, Request& request);
task<Outcome<>> serve_user_files(const Service& service, Request& request);

// uploads.cc. The arguments are the user's name, the upload's id and, for a chunk, its name.
task<Outcome<>> begin_chunked_upload(const Service& service, Request& request);
task<Outcome<>> list_chunks(const Service& service, Request& request);
task<Outcome<>> put_chunk(const Service& service, Request& request);
task<Outcome<>> delete_chunk(const Service& service, Request& request);
task<Outcome<>> abort_chunked_upload(const Service& service, Request& request);
task<Outcome<>> finish_chunked_upload(const Service& service, Request& request);

// capabilities.cc
task<Outcome<>> show_status(const Service& service, Request& request);
task<Outcome<>> show_connectivity(const Service& service, Request& request);
task<Outcome<>> show_capabilities(const Service& service, Request& request);

// sign_in.cc
task<Outcome<>> open_web_application(const Service& service, Request& request);
task<Outcome<>> begin_sign_in(const Service& service, Request& request);
task<Outcome<>> poll_sign_in(const Service& service, Request& request);
task<Outcome<>> revoke_app_password(const Service& service, Request& request);

// account.cc. The argument, if there is one, is a user's id.
task<Outcome<>> show_user(const Service& service, Request& request);

// thumbnails.cc. The second has the width, the height and the names of a path as arguments.
task<Outcome<>> get_preview(const Service& service, Request& request);
task<Outcome<>> get_thumbnail(const Service& service, Request& request);

// trash.cc
task<Outcome<>> list_trash(const Service& service, Request& request);
task<Outcome<>> restore_from_trash(const Service& service, Request& request);
task<Outcome<>> refuse_erasure(const Service& service, Request& request);

// versions.cc
task<Outcome<>> list_versions(const Service& service, Request& request);
task<Outcome<>> get_version(const Service& service, Request& request);
task<Outcome<>> restore_version(const Service& service, Request& request);

// favorites.cc. For serve_files(), which has opened the disk.
task<Outcome<>> patch_path(const Service& service, Request& request);

// search.cc
task<Outcome<>> search_files(const Service& service, Request& request);
task<Outcome<>> report_favorites(const Service& service, Request& request);
task<Outcome<>> list_search_providers(const Service& service, Request& request);
task<Outcome<>> search_by_provider(const Service& service, Request& request);

// links.cc. The argument, if there is one, is a share's id.
task<Outcome<>> list_shares(const Service& service, Request& request);
task<Outcome<>> create_share(const Service& service, Request& request);
task<Outcome<>> get_share(const Service& service, Request& request);
task<Outcome<>> change_share(const Service& service, Request& request);
task<Outcome<>> delete_share(const Service& service, Request& request);
task<Outcome<>> list_sharees(const Service& service, Request& request);

}  // namespace gabion::gateway::nextcloud
