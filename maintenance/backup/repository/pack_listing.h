// PackListing tells from one listing whether a bucket's packs are there and long enough. For one task; the shelf outlives it.
#pragma once

#include <map>
#include <string>

#include "maintenance/backup/repository/packs.h"

namespace gabion::repository {

class PackListing {
 public:
  task<Result<void>> load(Target& target, const Shelf& shelf) {
    shelf_ = &shelf;
    sizes_.clear();
    CO_TRY(const auto files, co_await target.list(shelf.folder(kPacks), Target::kAll));
    for (const FileInfo& file : files) sizes_.emplace(shelf.folder(kPacks) + "/" + file.name, file.size);
    co_return Result<void>();
  }

  // corrupt, naming the pack.
  Result<void> check(const Piece& piece) const {
    const std::string path = shelf_->path(kPacks, piece.pack());
    const auto size = sizes_.find(path);
    if (size != sizes_.end() && size->second >= std::uint64_t{piece.offset()} + piece.length()) return {};
    return Error(Errc::corrupt, path + (size != sizes_.end() ? " is cut short" : " is missing"));
  }

 private:
  const Shelf* shelf_ = nullptr;
  std::map<std::string, std::uint64_t> sizes_;  // by path
};

}  // namespace gabion::repository
