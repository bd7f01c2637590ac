// BucketDocuments gives the documents that configure a bucket (its policy, its ACL, ...), parsed. The record of the bucket, which
// every request reads, tells their revisions: what was parsed once is used until another is set, and what a bucket does not have
// costs nothing. Thread-safe; `metadata` must outlive it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include "common/context.h"
#include "common/result.h"
#include "common/task.h"
#include "gateway/objects/bucket_access.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {

// Of the document that the record names; 0: there is none.
std::uint64_t document_revision(const metadata::Bucket& bucket, metadata::DocumentKind kind);

class BucketDocuments {
 public:
  explicit BucketDocuments(metadata::Metadata& metadata) : metadata_(metadata) {}

  // Makes something of every text, never nullptr: what cannot be read any more has to mean what is safe.
  template <class T>
  using Parse = std::shared_ptr<const T> (*)(std::string_view text);

  // nullptr when the bucket has none, or it was removed meanwhile. All who ask for a kind ask for the same T.
  // `bucket` must outlive the task.
  template <class T>
  task<Result<std::shared_ptr<const T>>> find(Context ctx, const metadata::Bucket& bucket, metadata::DocumentKind kind,
                                              Parse<T> parse) {
    const std::uint64_t revision = document_revision(bucket, kind);
    if (revision == 0) co_return std::shared_ptr<const T>();
    const Key key(bucket.id(), kind);
    if (auto known = remembered(key, revision)) co_return std::static_pointer_cast<const T>(std::move(known));
    const auto document = co_await metadata_.document(ctx, bucket.id(), kind);
    if (!document && document.error().code == Errc::not_found) co_return std::shared_ptr<const T>();
    if (!document) co_return document.error();
    auto parsed = parse(document->content());
    remember(key, {document->revision(), parsed});
    co_return parsed;
  }

  // What every request needs of several documents, kept together so that it takes one look. nullptr: it was not kept for the
  // documents that this record names.
  std::shared_ptr<const BucketAccess> access(const metadata::Bucket& bucket);
  void keep_access(const metadata::Bucket& bucket, BucketAccess access);

 private:
  using Key = std::pair<metadata::BucketId, metadata::DocumentKind>;
  struct Entry {
    std::uint64_t revision = 0;
    std::shared_ptr<const void> parsed;
  };
  using Entries = std::map<Key, Entry>;
  std::shared_ptr<const void> remembered(const Key& key, std::uint64_t revision);
  void remember(const Key& key, Entry entry);

  metadata::Metadata& metadata_;
  std::mutex mutex_;
  // Guarded by mutex_. When the recent ones are many, they become the older ones, and those go: what is used moves back in time.
  Entries recent_;
  Entries older_;
};

}  // namespace gabion::gateway::objects
