// The object versions whose bytes a deep scrub has found to contradict their checksum. A version is identified by its manifest
// and its ETag, because an intact version may share the manifest. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "metadata/metadata.h"

namespace gabion::gateway::data {

class WrongVersions {
 public:
  // `finding` is the key of an entry in the list of lost objects. A manifest of 0 withdraws it.
  void set(const std::string& finding, metadata::ManifestId manifest, std::string etag) {
    const std::lock_guard lock(mutex_);
    if (const auto before = findings_.extract(finding)) versions_.erase(before.mapped());
    if (manifest != 0) findings_.emplace(finding, versions_.emplace(manifest, std::move(etag)));
    is_empty_ = versions_.empty();
  }

  bool contains(const metadata::Version& version) const {
    if (is_empty_) return false;
    const std::lock_guard lock(mutex_);
    return versions_.contains({version.manifest(), version.etag()});
  }

 private:
  using Versions = std::multiset<std::pair<metadata::ManifestId, std::string>>;

  std::atomic<bool> is_empty_{true};
  mutable std::mutex mutex_;
  Versions versions_;
  std::map<std::string, Versions::iterator> findings_;
};

}  // namespace gabion::gateway::data
