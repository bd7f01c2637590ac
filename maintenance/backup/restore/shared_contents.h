// SharedContents remembers which version a pass has loaded for which bytes, so that copies share them again. It keeps a fixed
// number of the largest. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "maintenance/backup/repository/repository.pb.h"
#include "maintenance/loader/loader.h"

namespace gabion::backup::restore {

class SharedContents {
 public:
  struct Holder {
    loader::VersionRef version;
    std::uint64_t ticket = 0;  // of the piece that loads it: see Window
  };

  explicit SharedContents(std::size_t capacity = 100'000) : capacity_(capacity) {}

  // An earlier holder of the row's bytes. If there is none, the row becomes it.
  std::optional<Holder> find_or_add(const std::string& key, const repository::Row& row, std::uint64_t ticket);

 private:
  std::size_t capacity_;
  std::unordered_map<std::string, Holder> holders_;
  std::set<std::pair<std::uint64_t, std::string>> by_size_;
};

}  // namespace gabion::backup::restore
