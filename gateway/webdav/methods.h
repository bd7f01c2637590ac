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
task<Outcome<>> propfind(const Service& service, Request& request);
task<Outcome<>> proppatch(const Service& service, Request& request);
task<Outcome<>> put(const Service& service, Request& request);
task<Outcome<>> make_collection(const Service& service, Request& request);
task<Outcome<>> delete_resource(const Service& service, Request& request);
task<Outcome<>> copy_or_move(const Service& service, Request& request);
task<Outcome<>> lock_resource(const Service& service, Request& request);
task<Outcome<>> unlock_resource(const Service& service, Request& request);

}  // namespace gabion::gateway::webdav
