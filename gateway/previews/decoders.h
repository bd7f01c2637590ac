// The programs that make previews, and how they are called. Thread-safe; the calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/previews/descriptor.h"

namespace gabion::gateway::previews {

class Sandbox;

enum class Kind : std::uint8_t { picture, pdf, video, office };

struct FileType {
  Kind kind;
  std::string extension;  // in lower case
};

// By the name's extension; absent if no decoder takes it.
std::optional<FileType> type_of(std::string_view name);

inline constexpr unsigned kTileSide = 360, kScreenSide = 1600;

// A JPEG: a tile is cropped to a square, and the larger size is the whole picture. Without a side, the PDF of an Office document.
struct Rendition {
  unsigned side = 0;
  unsigned page = 1;
};

// denied, with the package to install, if the program is missing.
Result<void> check_installed(Kind kind);

// An Office document becomes a PDF, and the other kinds a JPEG. Fails as Sandbox::run(), and with corrupt for a bad file.
Result<std::string> decode(const Sandbox& sandbox, const FileType& type, Rendition wanted, const Descriptor& input);

}  // namespace gabion::gateway::previews
