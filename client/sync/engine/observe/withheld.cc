#include "client/sync/engine/observe/withheld.h"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include "client/sync/names.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

std::string word_for(const std::string& path) { return hex_encode(as_bytes(path)); }
std::string word_for(const std::string& path, const Stamp& stamp) { return fmt::format("!{}-{}", word_for(path), stamp.size); }

}  // namespace

void Withheld::merge(const std::string& text) {
  for (const std::string_view word : split(text, ' ')) {
    if (!word.empty()) words_.emplace(word);
  }
  render();
}

bool Withheld::was_ignored(const std::string& path) const { return words_.contains(word_for(path)); }

bool Withheld::has(const std::string& path, const Stamp& stamp) const { return words_.contains(word_for(path, stamp)); }

void Withheld::update(const Tree& tree, const std::vector<Key>& keys, bool are_all) {
  if (are_all) words_.clear();
  for (const Key key : keys) {
    const std::optional<Seen> entry = tree.seen(tree.get(key));
    if (entry) words_.insert(entry->kind == Kind::other ? word_for(entry->path) : word_for(entry->path, entry->stamp));
  }
  render();
}

void Withheld::release_below(const std::string& path) {
  const std::string own = word_for(path), below = word_for(join_path(path, ""));
  std::erase_if(words_, [&](std::string_view word) {
    if (word.starts_with('!')) word = word.substr(1, word.find('-') - 1);
    return word == own || word.starts_with(below);
  });
  render();
}

void Withheld::render() { text_ = words_.empty() ? "" : fmt::format(" {}", fmt::join(words_, " ")); }

}  // namespace gabion::sync
