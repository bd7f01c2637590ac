// PastListing tells which files a versioned bucket had at a time, and in which versions. It lists each folder once, and keeps
// about 200 bytes for each of its files. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "client/s3/client.h"

namespace gabion::repository {

class PastListing {
 public:
  struct File {
    std::string version;  // empty: it is a folder
    std::uint64_t size = 0;
  };
  using Folder = std::map<std::string, File>;

  PastListing(std::shared_ptr<s3client::Client> client, std::string bucket, WallMicros time)
      : client_(std::move(client)), bucket_(std::move(bucket)), time_(time) {}

  // `prefix` is empty or ends with a slash. Folders that were made later are listed too, and are empty.
  task<Result<std::shared_ptr<const Folder>>> folder(std::string prefix);

 private:
  const std::shared_ptr<s3client::Client> client_;
  const std::string bucket_;
  const WallMicros time_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const Folder>> folders_;  // guarded by mutex_
};

}  // namespace gabion::repository
