// Withheld is a list of the withheld entries that is kept in the folder, so that a lost database does not release them. Its words
// are PATH for Hold::unignored and !PATH-SIZE for the others, with the path in hexadecimal. They are only compared.
#pragma once

#include <set>
#include <string>
#include <vector>
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

class Withheld {
 public:
  const std::string& text() const { return text_; }
  void merge(const std::string& text);

  bool was_ignored(const std::string& path) const;
  bool has(const std::string& path, const Stamp& stamp) const;

  // If these are all, forgets the others.
  void update(const Tree& tree, const std::vector<Key>& keys, bool are_all);
  void release_below(const std::string& path);

 private:
  void render();

  std::set<std::string> words_;
  std::string text_;
};

}  // namespace gabion::sync
