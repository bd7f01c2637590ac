// Service is what share links work with. Thread-safe; everything that it refers to must outlive it.
#pragma once

#include <functional>
#include <string>

#include "gateway/objects/layer.h"

namespace gabion::metadata {
class RecordFollower;
}
namespace gabion::gateway::iam {
class Directory;
class Notices;
}  // namespace gabion::gateway::iam
namespace gabion::gateway::previews {
class Previews;
}

namespace gabion::gateway::links {

class Codes;
class Store;
class ZipBudget;

struct Settings {
  Settings() = default;

  bool enabled = true;              // disk.links
  std::string url;                  // disk.url without a final slash; empty: that of the request
  std::string page, page_policy;    // the HTML of a link's page, and its Content-Security-Policy
  iam::Notices* notices = nullptr;  // of shares and uploads; nullptr: none are sent
};

struct Service {
  const objects::Layer& layer;
  const iam::Directory& directory;
  metadata::RecordFollower& records;
  Store& store;
  Codes& codes;
  ZipBudget& zips;
  previews::Previews& previews;
  const Settings settings;
};

}  // namespace gabion::gateway::links
