// The HTML pages of share links. They have no script, and load nothing but previews from the link itself. `base` is the path of
// the link, "/_s/TOKEN". Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"

namespace gabion::gateway::links {

// A file or folder as a visitor sees it.
struct SharedItem {
  SharedItem() = default;

  std::string name;
  std::string path;  // below the shared folder, whose own is empty. That of a folder ends with a slash
  bool is_folder = false;
  std::uint64_t size = 0;
  std::int64_t mtime_ns = 0;
};

// What all pages of a link show.
struct PageFrame {
  PageFrame() = default;

  std::string base;
  std::string name;  // of the shared file or folder
  bool can_download = false;
  std::optional<WallMicros> expires;
  std::optional<std::uint64_t> downloads_left;
};

// "1 file" or "2 files".
std::string count_of(std::uint64_t count, std::string_view one, std::string_view several);

// `problem` is empty at the first visit.
std::string code_page(std::string_view base, std::string_view problem);
// Without a `base` it does not lead back to the link.
std::string error_page(std::string_view base, std::string_view message);
std::string file_page(const PageFrame& frame, const SharedItem& file);
// `next` is the token of the following page, if there is one.
std::string folder_page(const PageFrame& frame, const SharedItem& folder, std::vector<SharedItem> children,
                        std::string_view next);
// `uploaded` is the number of files that the visitor has just sent.
std::string upload_page(const PageFrame& frame, std::uint64_t files_left, std::uint64_t bytes_left, std::uint64_t uploaded);

}  // namespace gabion::gateway::links
