#include "maintenance/remotes/place.h"

namespace gabion::remotes {

std::string Place::location() const {
  std::string out = remote.empty() ? directory : remote + "/" + bucket + "/" + prefix;
  while (out.ends_with('/')) out.pop_back();
  return out;
}

Place replica_place(const std::string& remote, std::string bucket) {
  Place out;
  out.purpose = Purpose::replica;
  out.name = "replication/" + remote;
  out.folder = kReplicaFolders + remote + "/";
  out.remote = remote;
  out.is_active = !bucket.empty();
  out.bucket = std::move(bucket);
  return out;
}

Place import_place(const std::string& remote, std::string bucket, std::string tenant) {
  Place out;
  out.purpose = Purpose::import;
  out.name = "import/" + remote;
  out.folder = "places/" + out.name + "/";
  out.use = "import " + remote;
  out.remote = remote;
  out.bucket = std::move(bucket);
  out.tenant = std::move(tenant);
  out.needs_owner = false;
  return out;
}

}  // namespace gabion::remotes
