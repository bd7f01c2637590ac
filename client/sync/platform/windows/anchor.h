// FolderAnchor opens the synced folder by its path, and checks its marker. Thread-safe.
#pragma once

#include <mutex>
#include <optional>
#include "client/sync/platform/windows/tree.h"

namespace gabion::sync {

class FolderAnchor {
 public:
  FolderAnchor(std::string path, std::string id) : path_(std::move(path)), id_(std::move(id)) {}

  struct Found {
    SharedTree tree;
    Identity identity;
  };
  // Whatever folder has the marker now.
  Result<Found> find();
  // Makes it the folder that open() accepts. Returns whether that was another one before.
  bool accept(const Found& found);
  // Errc::conflict if the folder is missing, or is not the accepted one.
  Result<SharedTree> open();
  // Closes the folder until it is needed again.
  void release();

 private:
  bool has_ids(const FileHandle& root);

  const std::string path_;
  const std::string id_;
  std::mutex mutex_;
  std::optional<Identity> accepted_;
  SharedTree open_;
  std::optional<std::int64_t> examined_root_;  // the file id for which has_ids_ holds
  bool has_ids_ = false;
};

}  // namespace gabion::sync
