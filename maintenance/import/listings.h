// The listings of both sides, one key with all its versions at a time. Each holds one page and one key in memory, and belongs to
// one task. The job and the bucket outlive it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "maintenance/import/job.h"

namespace gabion::importer {

// Of one key. One more is listed if there are more.
inline constexpr std::size_t kVersionsOfKeyMax = 100'000;

template <class Entry>
class KeyListing {
 public:
  // Appends the next page, and returns whether there is another.
  using Fetch = std::function<task<Result<bool>>(std::deque<Entry>&)>;
  explicit KeyListing(Fetch fetch) : fetch_(std::move(fetch)) {}

  // The oldest first; none at the end.
  task<Result<std::vector<Entry>>> next() {
    std::vector<Entry> versions;
    for (;;) {
      while (page_.empty() && more_) {
        CO_TRY(more_, co_await fetch_(page_));
      }
      if (page_.empty() || (!versions.empty() && page_.front().key != versions.front().key)) break;
      if (versions.size() <= kVersionsOfKeyMax) versions.push_back(std::move(page_.front()));
      page_.pop_front();
    }
    std::ranges::reverse(versions);
    co_return versions;
  }

 private:
  const Fetch fetch_;
  std::deque<Entry> page_;
  bool more_ = true;
};

using SourceVersions = std::vector<s3client::Listed>;  // the id of a null version is "null", or empty without versioning
using LocalVersions = std::vector<metadata::ListedVersion>;

// Of the keys after `after`.
KeyListing<s3client::Listed> list_source(const Job& job, const BucketPair& bucket, std::string after);
KeyListing<metadata::ListedVersion> list_local(const Job& job, const BucketPair& bucket, std::string after);
// Of one key.
task<Result<SourceVersions>> source_versions(const Job& job, const BucketPair& bucket, std::string key);
task<Result<LocalVersions>> local_versions(const Job& job, const BucketPair& bucket, std::string key);

inline bool is_null(const s3client::Listed& version) { return version.version.empty() || version.version == "null"; }
// The time, size and ETag of a listed version, as they are stored here. An ETag that is no digest becomes one.
metadata::Version stored_form(const s3client::Listed& version);
// Equal for a version of the source and its import.
std::string signature_of(const s3client::Listed& version);
std::string signature_of(const metadata::ListedVersion& version);

}  // namespace gabion::importer
