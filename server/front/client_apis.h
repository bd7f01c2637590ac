// Assembles the dialects that share a gateway's S3 port. A router offers a request to each in turn, and gives the rest to IAM and
// S3. The services own them.
#pragma once

#include "gateway/console/content.h"
#include "gateway/disk/disk_handler.h"
#include "server/front/node_links.h"
#include "server/front/node_objects.h"

namespace gabion::serve {

struct ClientApis {
  struct Needs {
    Storage& storage;
    NodeObjects& objects;
    NodeLinks& links;
    backup::Backups& backups;
    const gateway::iam::api::Backend& people;
    gateway::iam::api::Sessions& sessions;
    gateway::http::Handler& iam_and_s3;
    gateway::console::Bundle bundle;
    std::function<bool()> ready;
    Executor executor;
  };
  gateway::console::ContentFront* content = nullptr;  // in front of the router
  gateway::disk::DiskHandler* disk = nullptr;         // nullptr: it is off
};

Result<ClientApis> add_client_apis(const ClientApis::Needs& needs, Services& services);

}  // namespace gabion::serve
