#include "gateway/console/installers.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <vector>

#include "common/async.h"
#include "common/encoding.h"
#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::console {
namespace {

constexpr s3::ErrorCode kNoSuchInstaller{"NoSuchInstaller", 404, "The installer is not available. Ask your administrator."};
constexpr std::uint64_t kInstallerPieceBytes = 256 * KiB;

struct InstallerFile {
  std::string name;
  std::string_view system;
  std::uint64_t bytes = 0;
};

// Empty if the name is not that of an installer.
std::string_view installer_system(std::string_view name) {
  using Kind = std::pair<std::string_view, std::string_view>;
  constexpr std::array kKinds = {Kind{".exe", "Windows"}, Kind{".msi", "Windows"}, Kind{".deb", "Linux"}, Kind{".rpm", "Linux"},
                                 Kind{".tar.gz", "Linux"}};
  if (name.starts_with('.') || !is_valid_utf8(name)) return {};
  const std::string lower = to_lower(name);
  const auto* const found = std::ranges::find_if(kKinds, [&](const Kind& kind) { return lower.ends_with(kind.first); });
  return found == kKinds.end() ? std::string_view() : found->second;
}

// Blocks.
std::vector<InstallerFile> find_installers(const std::string& directory) {
  std::vector<InstallerFile> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    InstallerFile file;
    file.name = at->path().filename().string();
    file.system = installer_system(file.name);
    std::error_code not_a_file;
    file.bytes = at->file_size(not_a_file);
    if (!file.system.empty() && !not_a_file) found.push_back(std::move(file));
  }
  if (error) LOG(warn, "console", "cannot read web.installers", field("directory", directory), field("error", error.message()));
  std::ranges::sort(found, {}, &InstallerFile::name);
  return found;
}

}  // namespace

task<json::object> Installers::list() {
  const auto files = co_await offload(reader_.get_executor(), [this] { return find_installers(directory_); });
  json::array items;
  for (const InstallerFile& file : files) {
    items.push_back(json::object{{"name", file.name}, {"system", file.system}, {"bytes", file.bytes}});
  }
  json::object out;
  out["items"] = std::move(items);
  co_return out;
}

task<Outcome<>> Installers::send(http::Exchange& exchange, std::string name) {
  name = percent_decode(name, Plus::literal).value_or("");
  std::ifstream stream;
  const auto open = [&]() -> std::uint64_t {
    const std::vector<InstallerFile> files = find_installers(directory_);
    const auto file = std::ranges::find(files, name, &InstallerFile::name);
    if (file == files.end()) return 0;
    stream.open(std::filesystem::path(directory_) / file->name, std::ios::binary);
    if (!stream.is_open()) LOG(warn, "console", "cannot open an installer of web.installers", field("name", name));
    return file->bytes;
  };
  std::uint64_t left = co_await offload(reader_.get_executor(), open);
  if (!stream.is_open()) co_return Failure(kNoSuchInstaller);
  exchange.set_header("Content-Type", "application/octet-stream");
  // After a failure the body stays short, and the connection is closed.
  bool is_sending = (co_await exchange.begin(200, left)).has_value();
  std::string piece;
  const auto read = [&] { return stream.read(piece.data(), static_cast<std::streamsize>(piece.size())).good(); };
  while (is_sending && left != 0) {
    piece.resize(std::min(left, kInstallerPieceBytes));
    left -= piece.size();
    is_sending = co_await offload(reader_.get_executor(), read);
    if (is_sending) is_sending = (co_await exchange.write(Bytes::copy_of(piece))).has_value();
  }
  co_return Outcome<>();
}

}  // namespace gabion::gateway::console
