#include "maintenance/backup/repository/past_listing.h"

namespace gabion::repository {

task<Result<std::shared_ptr<const PastListing::Folder>>> PastListing::folder(std::string prefix) {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = folders_.find(prefix); known != folders_.end()) co_return known->second;
  }
  s3client::ListOptions options;
  options.prefix = prefix;
  options.delimiter = "/";
  auto found = std::make_shared<Folder>();
  std::string decided;  // the versions of a key come together, the newest first
  for (bool more = true; more;) {
    const auto page = co_await client_->list_versions(bucket_, options);
    if (!page) {
      const Errc code = page.error().code == Errc::not_found ? Errc::unavailable : page.error().code;
      co_return page.error().within("cannot list old versions at the target").as(code);
    }
    for (const s3client::Listed& entry : page->entries) {
      if (entry.key == decided || entry.modified > time_ || entry.key.size() <= prefix.size()) continue;
      decided = entry.key;
      if (!entry.delete_marker) (*found)[entry.key.substr(prefix.size())] = {entry.version, entry.size};
    }
    for (const std::string& below : page->prefixes) {
      if (below.size() > prefix.size() + 1) found->try_emplace(below.substr(prefix.size(), below.size() - prefix.size() - 1));
    }
    more = page->truncated;
    options.after = page->next;
    options.after_version = page->next_version;
  }
  const std::lock_guard lock(mutex_);
  co_return folders_[prefix] = std::move(found);
}

}  // namespace gabion::repository
