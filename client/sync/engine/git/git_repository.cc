#include "client/sync/engine/git/git_repository.h"

#include <algorithm>

#include "client/sync/names.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kGitPacksMax = 100;            // git repacks at 50
constexpr std::uint64_t kReflogBytesMax = 64 * KiB;  // about 400 entries

// As git writes a text file on Windows.
std::string with_crlf(std::string_view text) {
  std::string converted;
  for (const char byte : text) {
    if (byte == '\n') converted.push_back('\r');
    converted.push_back(byte);
  }
  return converted;
}

}  // namespace

// The folder of a linked work tree is worktrees/NAME in the main repository.
GitRepository::GitRepository(const Tree& tree, Files& files, const ItemPtr& entry)
    : tree_(tree),
      files_(files),
      folder_(entry->kind == Kind::file ? follow_link(entry) : entry),
      object_folder_(find(folder_, find(folder_, "commondir") ? "../../objects" : "objects")),
      objects_([this](const std::string& path) { return open(find(object_folder_, path)); }, list_packs()) {
  read_reflog();
}

ItemPtr GitRepository::find(ItemPtr folder, std::string_view path) const {
  for (const std::string_view name : split(path, '/')) {
    if (!folder || !folder->local) return nullptr;
    folder = name == ".." ? tree_.get(folder->local->place.parent) : tree_.at(Side::local, {folder->key, std::string(name)});
  }
  return folder && folder->synced && !folder->remote ? nullptr : folder;
}

GitFile GitRepository::open(const ItemPtr& file) const {
  const std::optional<Seen> seen = tree_.seen(file);
  if (!seen || seen->kind != Kind::file) return {};
  auto reader = files_.open(*seen);
  return reader ? GitFile{*std::move(reader), seen->stamp.size} : GitFile();
}

// The path is usually absolute, and may be another computer's. So its longest end counts that exists in a folder above the file.
ItemPtr GitRepository::follow_link(const ItemPtr& file) const {
  const std::string text = open(file).read(0, kPathBytesMax);
  if (!text.starts_with("gitdir: ")) return nullptr;
  const std::string_view line = std::string_view(text).substr(0, text.find_first_of("\r\n"));
  for (std::size_t start = line.find(' '); start != std::string_view::npos; start = line.find('/', start + 1)) {
    for (ItemPtr above = find(file, ".."); above; above = find(above, "..")) {
      if (ItemPtr folder = find(above, line.substr(start + 1)); find(folder, "HEAD")) return folder;
    }
  }
  return nullptr;
}

std::vector<std::string> GitRepository::list_packs() const {
  std::vector<std::string> packs;
  const ItemPtr folder = find(object_folder_, "pack");
  if (!folder) return packs;
  tree_.store().for_children(Side::local, folder->key, [&](const ItemPtr& child) {
    const std::string& name = child->local->place.name;
    if (name.ends_with(".idx")) packs.push_back("pack/" + name.substr(0, name.rfind('.')));
    return packs.size() < kGitPacksMax;
  });
  return packs;
}

// Each line is "FROM TO AUTHOR TIME", a tab and the command.
void GitRepository::read_reflog() {
  const GitFile log = open(find(folder_, "logs/HEAD"));
  const std::string text = log.read(log.size - std::min(log.size, kReflogBytesMax), kReflogBytesMax);
  for (const std::string_view line : split(text, '\n')) {
    const auto words = split(line, ' ');
    if (words.size() < 2) continue;
    const std::string_view command = line.substr(line.find('\t') + 1);
    moves_.push_back({hex_decode(words[0]).value_or(""), hex_decode(words[1]).value_or(""),
                      command.starts_with("commit") && !command.starts_with("commit (merge)")});
  }
  std::ranges::reverse(moves_);
}

bool GitRepository::has_packed(const std::string& path, Kind kind) {
  const auto names = split(path, '/');
  if (!find(folder_, "HEAD") || names.size() < 2 || (names[0] != "objects" && names[0] != "refs")) return false;
  if (kind == Kind::folder) return true;  // its files count by themselves
  if (names[0] == "objects") {
    return names.size() == 3 && objects_.is_packed(hex_decode(std::string(names[1]).append(names[2])).value_or(""));
  }
  if (!packed_references_) {
    packed_references_.emplace();
    const std::string text = open(find(folder_, "packed-refs")).read(0, kGitObjectBytesMax);
    for (const std::string_view line : split(text, '\n')) packed_references_->emplace(line.substr(line.find(' ') + 1));
  }
  return packed_references_->contains(path);
}

bool GitRepository::tracks(const std::string& path, Kind kind) {
  return !moves_.empty() && !objects_.find(moves_.front().to, path, kind).empty();
}

bool GitRepository::has_removed(const std::string& path, Kind kind) {
  const auto removal = std::ranges::find_if(moves_, [&](const HeadMove& move) {
    return !objects_.find(move.from, path, kind).empty() && objects_.find(move.to, path, kind).empty();
  });
  return removal != moves_.end() && !removal->is_commit;
}

bool GitRepository::has_committed(const std::string& path, const std::string& digest) {
  std::set<std::string> compared;
  return std::ranges::any_of(moves_, [&](const HeadMove& move) {
    const auto [id, is_new] = compared.insert(objects_.find(move.from, path, Kind::file));
    const auto bytes = is_new ? objects_.read(*id) : std::nullopt;
    return bytes && (sha256(as_bytes(*bytes)) == digest || sha256(as_bytes(with_crlf(*bytes))) == digest);
  });
}

}  // namespace gabion::sync
