// Whatever a git repository contains, reading a file of a commit ends, within the limit of its size.
// The input is the commit's id, the length of a pack's index in two bytes, that index, and the pack or a loose object.
#include <algorithm>
#include <cstdint>

#include "client/sync/engine/git/git_objects.h"
#include "common/check.h"

namespace gabion::sync {
namespace {

class TextReader final : public FileReader {
 public:
  explicit TextReader(std::string_view text) : text_(text) {}
  Result<> read(std::uint64_t offset, MutableBytes out) override {
    GABION_CHECK(offset + out.size() <= text_.size(), "a read ends beyond the file");
    std::ranges::copy(as_bytes(text_.substr(offset, out.size())), out.begin());
    return {};
  }
  Result<> check_unchanged() override { return {}; }

 private:
  std::string_view text_;
};

void read_file(const std::string& commit, std::string_view index, std::string_view data) {
  const auto open = [&](const std::string& path) {
    const std::string_view text = path.ends_with(".idx") ? index : data;
    return GitFile{std::make_unique<TextReader>(text), text.size()};
  };
  GitObjects objects(open, {"pack"});
  const auto bytes = objects.read(objects.find(commit, "src/a", Kind::file));
  GABION_CHECK(!bytes || bytes->size() <= 2 * kGitObjectBytesMax, "an object is too large");
}

}  // namespace
}  // namespace gabion::sync

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kIdBytes = 20;
  if (size < kIdBytes + 2) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data), size), files = input.substr(kIdBytes + 2);
  const std::string_view index = files.substr(0, std::size_t{data[kIdBytes]} << 8 | data[kIdBytes + 1]);
  gabion::sync::read_file(std::string(input.substr(0, kIdBytes)), index, files.substr(index.size()));
  return 0;
}
