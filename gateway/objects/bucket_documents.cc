#include "gateway/objects/bucket_documents.h"

#include <algorithm>

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kRecentMax = 1000;

// Stands for all documents of the record. A document that is set has a higher revision than any before it, so those up to some
// revision only ever become fewer: the newest one and their number tell them.
std::uint64_t revision_of_all(const metadata::Bucket& bucket) {
  std::uint64_t newest = 0;
  for (const metadata::Document& document : bucket.documents()) newest = std::max(newest, document.revision());
  return newest * metadata::DocumentKind_ARRAYSIZE + static_cast<std::uint64_t>(bucket.documents_size());
}

}  // namespace

std::uint64_t document_revision(const metadata::Bucket& bucket, metadata::DocumentKind kind) {
  for (const metadata::Document& document : bucket.documents()) {
    if (document.kind() == kind) return document.revision();
  }
  return 0;
}

std::shared_ptr<const BucketAccess> BucketDocuments::access(const metadata::Bucket& bucket) {
  const Key all(bucket.id(), metadata::DOCUMENT_NONE);
  return std::static_pointer_cast<const BucketAccess>(remembered(all, revision_of_all(bucket)));
}

void BucketDocuments::keep_access(const metadata::Bucket& bucket, BucketAccess access) {
  const Key all(bucket.id(), metadata::DOCUMENT_NONE);
  remember(all, {revision_of_all(bucket), std::make_shared<const BucketAccess>(std::move(access))});
}

std::shared_ptr<const void> BucketDocuments::remembered(const Key& key, std::uint64_t revision) {
  const std::lock_guard lock(mutex_);
  const auto recent = recent_.find(key);
  if (recent != recent_.end()) return recent->second.revision == revision ? recent->second.parsed : nullptr;
  const auto older = older_.find(key);
  if (older == older_.end() || older->second.revision != revision) return nullptr;
  return recent_.insert_or_assign(key, older->second).first->second.parsed;
}

void BucketDocuments::remember(const Key& key, Entry entry) {
  const std::lock_guard lock(mutex_);
  if (recent_.size() >= kRecentMax) {
    older_ = std::move(recent_);
    recent_.clear();
  }
  // A slow reader may come with what was replaced since: then the next one reads it once more.
  recent_[key] = std::move(entry);
}

}  // namespace gabion::gateway::objects
