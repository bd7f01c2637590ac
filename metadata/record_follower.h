// RecordFollower is a node's copy of the records of group 0, in which its services keep their durable state, each under a prefix
// of its own. A read first fetches what has changed since any earlier read. Metadata::follower() gives the one instance.
// Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "metadata/metadata.h"

namespace gabion::metadata {

template <class Message>
struct Stored {
  std::string key;
  std::uint64_t revision = 0;
  Message value;
};

class RecordFollower {
 public:
  using Records = std::map<std::string, Record, std::less<>>;
  struct Version {
    std::uint64_t reloads = 0;   // how often the copy was read from the beginning
    std::uint64_t revision = 0;  // it has every change up to this one
    bool operator==(const Version&) const = default;
  };
  using Reader = std::function<void(const Records&, Version)>;

  explicit RecordFollower(Metadata& metadata) : metadata_(metadata) {}

  // Calls `reader` under the lock, with every change that was committed before the call.
  task<Result<void>> look(Context ctx, Reader reader);
  // The records whose keys start with `prefix`, ascending.
  template <class Message>
  task<Result<std::vector<Stored<Message>>>> read(Context ctx, std::string prefix) {
    std::vector<Stored<Message>> out;
    bool intact = true;
    const auto add = [&](const Record& record) {
      Stored<Message>& stored = out.emplace_back();
      stored.key = record.key();
      stored.revision = record.revision();
      intact = stored.value.ParseFromString(record.value()) && intact;
    };
    CO_CHECK(co_await visit(ctx, prefix, add));
    if (!intact) co_return Error(Errc::corrupt, "a record under " + prefix + " cannot be decoded");
    co_return out;
  }
  task<Result<std::size_t>> count(Context ctx, std::string prefix);

  task<Result<void>> write(Context ctx, std::string key, std::string value);
  // conflict: the record has another revision by now (0: there is none).
  task<Result<void>> replace(Context ctx, std::string key, std::uint64_t revision, std::string value);
  // Does nothing when the record has another revision by now.
  task<Result<void>> erase(Context ctx, std::string key, std::uint64_t revision);
  // What those three do. Gives the new revision.
  task<Result<std::uint64_t>> change(Context ctx, Record record, std::optional<std::uint64_t> revision);

 private:
  task<Result<void>> visit(Context ctx, std::string prefix, std::function<void(const Record&)> visitor);

  Metadata& metadata_;
  std::mutex mutex_;  // guards the rest
  Records records_;
  RecordPosition position_;
  std::uint64_t reloads_ = 0;
  bool is_whole_ = false;  // no page is outstanding
};

}  // namespace gabion::metadata
