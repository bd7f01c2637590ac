#include "client/sync/engine/observe/scope.h"

#include <fmt/format.h>

#include <utility>

#include "client/sync/names.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {

Scope::Scope(Tree& tree, Feed& feed) : tree_(tree), feed_(feed) {
  const std::string stored = tree.store().setting(Setting::excluded);
  const auto words = split(stored, ' ');
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    nodes_[hex_decode(words[i]).value_or("")] = hex_decode(words[i + 1]).value_or("");
  }
  bind_exclusions();
}

void Scope::bind_exclusions() {
  std::map<std::string, std::string> nodes;
  renamed_.clear();
  for (const std::string& path : tree_.filter().exclusions()) {
    const auto known = nodes_.find(path);
    const ItemPtr bound = known == nodes_.end() ? nullptr : tree_.store().with_id(known->second);
    const ItemPtr there = tree_.find(Side::remote, path);
    const auto now = bound ? tree_.path(Side::remote, *bound) : std::nullopt;
    // A file that was renamed aside by a save leaves the exclusion to its successor.
    if (now && *now != path && (bound->kind == Kind::folder || !there)) renamed_[path] = *now;
    if (there && !renamed_.contains(path)) {
      nodes[path] = there->id;
    } else if (known != nodes_.end()) {
      nodes.insert(*known);
    }
  }
  if (nodes == nodes_) return;
  nodes_ = std::move(nodes);
  std::string text;
  for (const auto& [path, id] : nodes_) text += fmt::format("{} {} ", hex_encode(as_bytes(path)), hex_encode(as_bytes(id)));
  tree_.store().set(Setting::excluded, text);
}

void Scope::accept_renames() {
  nodes_.clear();
  bind_exclusions();
}

Result<Scope::Rules> Scope::review() {
  if (reviewed_version_ == tree_.version()) return Rules::same;
  bind_exclusions();
  TRY(const Rules rules, load_outer_rules());
  reviewed_version_ = tree_.version();
  return rules;
}

// In each folder the conflict copies come first, so that the file itself takes precedence.
std::vector<Scope::RuleFile> Scope::find_outer_rules(const Item& top) const {
  std::vector<RuleFile> files;
  for (Key folder = top.remote->place.parent;; folder = tree_.get(folder)->remote->place.parent) {
    tree_.store().for_children(Side::remote, folder, [&](const ItemPtr& child) {
      const std::string& name = child->remote->place.name;
      const bool is_related = name.starts_with(kSharedIgnoreFile);
      if (is_related && child->kind == Kind::file && (name == kSharedIgnoreFile || is_conflict_name(name))) {
        const std::string path = tree_.outer_path(*child).value_or(name);
        files.insert(files.begin(), {path, child->remote->revision, path.size() - name.size()});
      }
      return is_related || name < kSharedIgnoreFile;
    });
    if (folder == kOutside) return files;
  }
}

Result<Scope::Rules> Scope::load_outer_rules() {
  if (tree_.top_id() == kRootId) return Rules::same;
  const ItemPtr top = tree_.store().with_id(tree_.top_id());
  const auto path = top ? tree_.outer_path(*top) : std::nullopt;
  if (!path && tree_.store().flag(Setting::is_top_moved_away)) {
    return Error(
        Errc::not_found,
        "The folder on the server was moved to another disk. Run \"gabion-sync remove\", and then \"gabion-sync add\" with "
        "its new address if you have access to it.");
  }
  if (!path) {
    return Error(Errc::not_found,
                 "The folder on the server was deleted. Restore it from the disk's trash, or run \"gabion-sync remove\" and "
                 "\"gabion-sync add\". If the disk was restored to a time before the folder existed, it is not in the trash.");
  }
  if (!is_kept_) TRY_OK(feed_.keep_folder(tree_.top_id()));
  is_kept_ = true;
  std::vector<RuleFile> files = find_outer_rules(*top);
  if (*path == subfolder_ && files == rule_files_) return Rules::same;
  std::string sources = *path;
  std::map<std::size_t, std::vector<std::string>> texts;
  for (const RuleFile& file : files) {
    auto text = feed_.read_version(file.path, file.revision);
    if (text && text->size() > kIgnoreFileBytesMax) text = Error(Errc::too_large, "It is larger than 256 KiB.");
    if (!text && text.error().code == Errc::denied) continue;
    if (!text) return Error(Errc::unavailable, fmt::format("Cannot read the disk's {}. {}", file.path, text.error().message));
    if (!text->empty()) sources += "//" + file.path;
    texts[file.folder_length].push_back(*std::move(text));
  }
  std::vector<OuterRules> rules;
  for (const auto& [length, of_folder] : texts) {
    auto filter = tree_.filter().of_subfolder(of_folder);
    if (!filter)
      return Error(Errc::invalid, fmt::format("In /{} of the disk: {}", path->substr(0, length), filter.error().message));
    rules.push_back({path->substr(length) + "/", *std::move(filter)});
  }
  const bool had_rules = !rule_files_.empty();
  tree_.set_outer_rules(std::move(rules));
  subfolder_ = *path;
  rule_files_ = std::move(files);
  if (sources == tree_.store().setting(Setting::rule_sources))
    return had_rules || !rule_files_.empty() ? Rules::edited : Rules::same;
  tree_.store().set(Setting::rule_sources, sources);
  return Rules::moved;
}

}  // namespace gabion::sync
