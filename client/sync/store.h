// Store keeps the items of one synced folder, its settings and its recent activity. For the engine's thread.
//
// Changes are visible at once and durable after commit(). After a failure, reads find nothing and commit() reports it, so the
// caller must commit before it acts on what it has read.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/sync/item.h"
#include "client/sync/setting.h"
#include "common/result.h"

namespace gabion::sync {

using ItemPtr = std::shared_ptr<const Item>;

enum class Side { local, remote };

struct QueueSize {
  std::uint64_t items = 0;
  std::uint64_t bytes = 0;  // that may have to be transferred
};

struct Event {
  // The values are stored.
  enum class What : std::uint8_t {
    uploaded,
    downloaded,
    moved_remotely,
    moved_locally,
    deleted_remotely,
    deleted_locally,
    conflict
  };
  WallMicros at = 0;
  What what = What::uploaded;
  std::string path;
  std::string former_path;  // of a move or a conflict copy
};

class Store {
 public:
  virtual ~Store() = default;

  // These return null if there is none.
  virtual ItemPtr get(Key key) = 0;
  virtual ItemPtr with_id(const std::string& id) = 0;
  virtual ItemPtr at(Side side, const Place& place) = 0;
  virtual std::vector<ItemPtr> with_inode(std::uint64_t inode) = 0;
  // Some local file with this digest. It only saves a download, so a store may know none.
  virtual ItemPtr with_digest(const std::string& /*digest*/) { return nullptr; }
  // In the order of their names' bytes, until `visit` returns false. `visit` may read but not write.
  virtual void for_children(Side side, Key parent, const std::function<bool(const ItemPtr&)>& visit) = 0;
  // The first `limit` items after a key, of one queue or of all items.
  virtual std::vector<ItemPtr> queued(Queue queue, Key after, std::size_t limit) = 0;
  virtual std::vector<ItemPtr> all(Key after, std::size_t limit) = 0;
  virtual QueueSize size_of(Queue queue) = 0;
  virtual std::uint64_t size() = 0;

  virtual Key new_key() = 0;
  virtual void put(ItemPtr item) = 0;
  virtual void erase(Key key) = 0;

  // An empty value is the same as none.
  virtual std::string setting(Setting name) = 0;
  virtual void set(Setting name, const std::string& value) = 0;
  bool flag(Setting name) { return !setting(name).empty(); }
  void set_flag(Setting name, bool value) {
    if (flag(name) != value) set(name, value ? "1" : "");
  }

  virtual std::string note(Note kind, const std::string& key) = 0;
  virtual void set_note(Note kind, const std::string& key, const std::string& value) = 0;
  virtual bool has_notes(Note kind) = 0;
  // By one day: see kNoteDays.
  virtual void age_notes() = 0;

  virtual void record(const Event& event) = 0;
  // The newest first; those of one path unless it is empty.
  virtual std::vector<Event> events(const std::string& path, std::size_t limit) = 0;

  // A failure is final: the object must not be used again. Errc::corrupt means that the database cannot be used either.
  virtual Result<> commit() = 0;
};

}  // namespace gabion::sync
