// The commands of `gabion backup` and what they share. They run on one thread and print as they go.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "maintenance/backup/repository/reader.h"

namespace gabion::offline {

struct Options {
  std::string from, passphrase_file, as_of;
  std::string bucket, tenant;
  std::string prefix, key, at;
  std::optional<std::uint64_t> version;
  std::string output;
  std::string read = "100%";
  bool versions = false, json = false, wide = false;
};

class Session {
 public:
  Session(const Options& given, repository::Repository opened) : options(given), repository(std::move(opened)) {}

  // Prints a line on standard error, and makes the command end with the exit code for damage.
  void complain(std::string_view text);
  bool has_complained() const { return complained_; }

  // The bucket that --bucket names. Of several with that name, it is the one that existed at --at, or else the last.
  task<Result<repository::SavedBucket>> choose_bucket();
  // Calls `visit` for each version under `prefix` at --at, until it returns false. Damage of the catalogue is complained of.
  using Visit = std::function<task<Result<bool>>(const repository::Reader&, const repository::Entry&)>;
  task<Result<void>> walk(std::string prefix, bool contents, Visit visit);

  const Options& options;
  const repository::Repository repository;

 private:
  Result<std::optional<WallMicros>> moment() const;

  bool complained_ = false;
};

// A line for people, on standard error.
void tell(std::string_view text);
// Whether an entry is an object or a folder that clients could see at the time.
bool is_current(const repository::Entry& entry);

task<Result<void>> list(Session& session);
task<Result<void>> get(Session& session);
task<Result<void>> verify(Session& session);

}  // namespace gabion::offline
