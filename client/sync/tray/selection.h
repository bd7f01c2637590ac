// Selection is the user's choice of the subfolders to sync. Plain data and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace gabion::sync::tray {

struct Subfolder {
  std::string path;
  std::uint64_t bytes = 0;  // with the folders in it
  bool was_selected = true;
  bool is_selected = true;

  int depth() const;
  std::string label() const;
};

struct Selection {
  std::vector<Subfolder> subfolders;  // each is followed by those in it
  std::uint64_t total_bytes = 0;
  std::optional<std::uint64_t> room;  // on this computer

  // The folders in it follow. A selected folder needs those above it.
  void select(std::size_t index, bool is_selected);
  std::string summary() const;
  // The change, as options of `gabion-sync add` and `select`.
  std::vector<std::string> options() const;
};

// Whether `path` lies below `folder`.
bool is_inside(const std::string& path, const std::string& folder);

}  // namespace gabion::sync::tray
