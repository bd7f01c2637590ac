// RecentChanges remembers which buckets the latest commands of a group have changed, for Metadata::changed_buckets() and
// directory_changes(). It is kept in memory only, and starts empty whenever the state is opened. Only the last change of each
// bucket is kept, so a busy bucket does not displace the others.
// One thread calls the functions that are not const; the others are thread-safe.
#pragma once

#include <cstdint>
#include <list>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "metadata/metadata.h"
#include "metadata/state/kv_store.h"

namespace gabion::metadata {

struct ChangedNames {
  std::uint64_t position = 0;
  bool known = false;
  std::vector<std::string> names;
};

class RecentChanges {
 public:
  static constexpr std::size_t kBucketsMax = 16'384;
  static constexpr std::size_t kNamesMax = 4096;

  // Nothing is known of the commands up to `index`.
  void start_at(std::uint64_t index);
  // Around the write of a batch that ends with the command `index`. Names are reported from before the write on: once any reader
  // has seen a new record, no cache may confirm the old one. The position advances only after the write.
  void begin_write(const Changes& changes, std::uint64_t index);
  void end_write(std::uint64_t index);

  ChangedBuckets buckets_since(ChangePosition since) const;
  ChangedNames names_since(ChangePosition since) const;
  // The least positions from which those two report that nothing has changed.
  std::uint64_t buckets_quiet_since() const;
  std::uint64_t names_quiet_since() const;

 private:
  // Keys in the order of their last changes.
  template <class Key>
  class Order {
   public:
    explicit Order(std::size_t capacity) : capacity_(capacity) {}
    void start_at(std::uint64_t index);
    void note(const Key& key, std::uint64_t index);
    bool reaches(std::uint64_t since) const { return since >= forgotten_; }
    std::uint64_t last() const { return entries_.empty() ? forgotten_ : entries_.back().second; }
    std::vector<Key> after(std::uint64_t since) const;

   private:
    using Entries = std::list<std::pair<Key, std::uint64_t>>;
    const std::size_t capacity_;
    Entries entries_;
    std::unordered_map<Key, typename Entries::iterator> places_;
    std::uint64_t forgotten_ = 0;  // the highest index whose changes may be missing
  };

  std::vector<BucketId> writing_;  // of the batch that is being written
  mutable std::mutex mutex_;       // guards the rest
  std::uint64_t position_ = 0;
  Order<BucketId> buckets_{kBucketsMax};
  Order<std::string> names_{kNamesMax};
};

}  // namespace gabion::metadata
