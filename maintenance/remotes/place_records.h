// PlaceRecords reads and changes the records of place.proto. Thread-safe; `metadata` outlives it.
#pragma once

#include "maintenance/remotes/place.h"
#include "maintenance/remotes/place.pb.h"
#include "metadata/record_follower.h"

namespace gabion::remotes {

template <class Message>
using Stored = metadata::Stored<Message>;

inline std::string grant_record(const Place& place) { return place.folder + "grant"; }
inline std::string owner_record(const Place& place) {
  return place.folder + (place.is_exclusive() ? "owner" : "owner/" + place.bucket);
}
inline std::string findings_record(const Place& place) {
  return place.folder + (place.is_exclusive() ? "findings" : "findings/" + place.bucket);
}

class PlaceRecords {
 public:
  explicit PlaceRecords(metadata::Metadata& metadata) : records_(metadata.follower()) {}

  template <class Message>
  task<Result<std::vector<Stored<Message>>>> list(Context ctx, const std::string& prefix) {
    return records_.read<Message>(ctx, prefix);
  }

  // Empty, with revision 0, if there is none.
  template <class Message>
  task<Result<Stored<Message>>> read(Context ctx, std::string key) {
    CO_TRY(auto found, co_await list<Message>(ctx, key));
    if (!found.empty() && found.front().key == key) co_return std::move(found.front());
    Stored<Message> absent;
    absent.key = std::move(key);
    co_return absent;
  }

  // conflict: it has changed since it was read.
  template <class Message>
  task<Result<void>> replace(Context ctx, const Stored<Message>& stored) {
    return records_.replace(ctx, stored.key, stored.revision, stored.value.SerializeAsString());
  }

  // `change` may be called several times. Nothing is written if it changes nothing.
  template <class Message>
  task<Result<void>> edit(Context ctx, std::string key, std::function<void(Message&)> change) {
    for (;;) {
      CO_TRY(auto stored, co_await read<Message>(ctx, key));
      const std::string before = stored.value.SerializeAsString();
      change(stored.value);
      if (stored.value.SerializeAsString() == before) co_return Result<void>();
      const auto written = co_await replace(ctx, stored);
      if (written || written.error().code != Errc::conflict) co_return written;
    }
  }

  task<Result<void>> erase(Context ctx, std::string key, std::uint64_t revision) {
    return records_.erase(ctx, std::move(key), revision);
  }

 private:
  metadata::RecordFollower& records_;
};

}  // namespace gabion::remotes
