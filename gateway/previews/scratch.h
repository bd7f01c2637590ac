// Scratch is a private folder in $TMPDIR for one conversion. It holds plaintext, and is removed when destroyed. The calls block.
#pragma once

#include <string>
#include <utility>

#include "gateway/previews/descriptor.h"

namespace gabion::gateway::previews {

class Scratch {
 public:
  // denied if there is no writable temporary folder.
  static Result<Scratch> create();
  // Removes the folders that killed servers of this user have left.
  static void remove_abandoned();

  Scratch(Scratch&&) = default;
  ~Scratch();

  const std::string& path() const { return path_; }
  Result<Descriptor> open(const std::string& name, int flags) const;

 private:
  Scratch(std::string path, Descriptor folder) : path_(std::move(path)), folder_(std::move(folder)) {}
  static Result<Scratch> lock(const std::string& path);

  std::string path_;
  Descriptor folder_;  // locked
};

}  // namespace gabion::gateway::previews
