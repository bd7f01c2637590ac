// Siblings is what the synced folders of one computer tell each other, so that a file that leaves one and arrives in another is
// known to have moved. Nothing is stored. Thread-safe.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>
#include <vector>
#include "client/sync/item.h"

namespace gabion::sync {

struct DiskAddress {
  std::string server, disk;
};

// The node of a file that has left a synced folder.
struct Origin {
  DiskAddress address;
  std::string node, revision, kms_key;
  Synced base;
};

// A file on its way, as one of the two folders sees it.
struct Transit {
  enum class Stage { left, arrived, stored };

  Stage stage = Stage::left;
  std::string name;
  Stamp stamp;
  std::string digest;                              // empty until it is hashed
  std::shared_ptr<const Origin> origin = nullptr;  // once the folder that it has left allows the move
  TimePoint since = {};
};

// Hashes of what a move keeps: the identity, or on another file system the size and the time.
std::vector<std::size_t> fingerprints_of(const std::string& name, const Stamp& stamp);

class Siblings {
 public:
  // How long a folder waits for another that is still being read.
  static constexpr Duration kPatience = std::chrono::minutes(1);

  struct News {
    std::vector<std::size_t> fingerprints = {};  // of synced files
    std::vector<std::pair<Key, std::optional<Transit>>> transits = {};
    TimePoint checked_at = TimePoint::min();  // it has told all that happened in its folder before
    bool is_busy = false;
  };

  // One folder. Its questions are about all the others.
  class Member {
   public:
    // `wake` is called from any thread when the folder has something to tell or to learn.
    Member(Siblings& all, DiskAddress address, std::function<void()> wake, TimePoint now);
    ~Member();
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    const DiskAddress& address() const { return address_; }
    void publish(const News& news);
    std::optional<Transit> own(Key key) const;
    std::vector<Key> own_keys() const;

    bool is_alone() const;
    bool is_another_busy() const;
    // Grows whenever one of the answers below may change, except by the passing of time.
    std::uint64_t version() const;
    bool may_have_synced(const Transit& file, TimePoint now) const;
    // The other end of the file's way.
    std::optional<Transit> counterpart(const Transit& file) const;
    // If not, they are asked to.
    bool have_checked(TimePoint time, TimePoint now);

   private:
    void announce() const;
    void wake_others() const;

    Siblings& all_;
    const DiskAddress address_;
    const std::function<void()> wake_;
    const TimePoint joined_at_;
    bool has_published_ = false;
    bool is_busy_ = true;
    TimePoint checked_at_ = TimePoint::min();
    TimePoint asked_for_ = TimePoint::min();
    boost::unordered_flat_set<std::size_t> synced_;
    std::unordered_map<Key, Transit> transits_;
    std::set<std::pair<std::size_t, Key>> by_fingerprint_;
  };

 private:
  std::mutex mutex_;  // also of the members
  std::vector<Member*> members_;
  std::uint64_t version_ = 0;
};

}  // namespace gabion::sync
