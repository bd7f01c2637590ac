// The methods of WebDAV. Each runs for an authenticated caller, and sends the response unless it fails. If the URL names a disk,
// Disks::open() has admitted the request. References must outlive the tasks.
#pragma once

#include <span>
#include <string_view>

#include "gateway/objects/layer.h"
#include "gateway/webdav/locks.h"
#include "gateway/webdav/request.h"
#include "gateway/webdav/running.h"

namespace gabion::gateway::moves {
class Mover;
}

namespace gabion::gateway::webdav {

class SetAside;
class ShareNames;
struct PropertyUpdate;

struct Service {
  const objects::Layer& layer;
  Locks& locks;
  Running& running;
  SetAside& set_aside;
  moves::Mover& mover;
  ShareNames& share_names;
};

struct Method {
  std::string_view name;
  usage::RequestKind kind;
  bool needs_disk;
  task<Outcome<>> (*run)(const Service& service, Request& request);
};

std::span<const Method> methods();
// nullptr if there is none of this name.
const Method* find_method(std::string_view name);
// A 405, with its Allow header set.
Failure not_allowed(Request& request, std::string_view message);

task<Outcome<>> options(const Service& service, Request& request);
// The OPTIONS of CORS, which has no credentials.
task<Outcome<>> preflight(const Service& service, Request& request);
task<Outcome<>> get(const Service& service, Request& request);
// The response to GET or HEAD, for a file that is open.
task<Outcome<>> send_file(const Service& service, Request& request, objects::OpenObject& object);
task<Outcome<>> propfind(const Service& service, Request& request);
task<Outcome<>> proppatch(const Service& service, Request& request);
// The same, after the body was parsed.
task<Outcome<>> apply_proppatch(const Service& service, Request& request, const std::vector<PropertyUpdate>& updates);
task<Outcome<>> put(const Service& service, Request& request);
// The work of PUT with any content, without sending the response. Returns whether a file was replaced.
task<Outcome<bool>> write_file(const Service& service, Request& request, const objects::ByteSource& content,
                               std::optional<std::uint64_t> length);
task<Outcome<>> make_collection(const Service& service, Request& request);
task<Outcome<>> delete_resource(const Service& service, Request& request);
task<Outcome<>> copy_or_move(const Service& service, Request& request);
// The work of COPY and MOVE, without the response. Returns whether something was replaced, and sets `is_folder`.
task<Outcome<bool>> transfer_to(const Service& service, Request& request, Location to, bool overwrites, bool& is_folder);
task<Outcome<>> lock_resource(const Service& service, Request& request);
task<Outcome<>> unlock_resource(const Service& service, Request& request);

}  // namespace gabion::gateway::webdav
