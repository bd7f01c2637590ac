#include "gateway/usage/sheets.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/disk/crash_buffer.h"

namespace gabion::gateway::usage {
namespace {

constexpr off_t kSheetDistance = 64 * 1024;  // a multiple of every size of pages; the gaps take no memory
constexpr off_t kSheetBytes = sizeof(Sheet);
constexpr std::string_view kSharedName = "/gabion-meter1-";
static_assert(kSheetBytes == 20672, "another layout needs another name");

class SharedSheets final : public SheetMemory {
 public:
  SharedSheets(std::string name, int descriptor, off_t bytes) : name_(std::move(name)), descriptor_(descriptor), found_(bytes) {}
  ~SharedSheets() override {
    const auto is_free = [](const Sheet* sheet) { return sheet->used == 0; };
    if (std::all_of(sheets_.begin(), sheets_.end(), is_free)) ::shm_unlink(name_.c_str());
    for (Sheet* sheet : sheets_) ::munmap(sheet, sizeof(Sheet));
    ::close(descriptor_);
  }

  std::vector<Sheet*> inherited() override {
    while (end() + kSheetBytes <= found_ && add() != nullptr) continue;
    return sheets_;
  }

  Sheet* add() override {
    // Or touching it would be a SIGBUS once shared memory is full.
    if (::posix_fallocate(descriptor_, end(), kSheetBytes) != 0) return nullptr;
    void* const mapped = ::mmap(nullptr, sizeof(Sheet), PROT_READ | PROT_WRITE, MAP_SHARED, descriptor_, end());
    return mapped == MAP_FAILED ? nullptr : sheets_.emplace_back(static_cast<Sheet*>(mapped));
  }

 private:
  off_t end() const { return static_cast<off_t>(sheets_.size()) * kSheetDistance; }

  const std::string name_;
  const int descriptor_;
  const off_t found_;  // bytes, when it was opened
  std::vector<Sheet*> sheets_;
};

}  // namespace

Result<std::unique_ptr<SheetMemory>> open_shared_sheets(std::string_view owner) {
  std::string name = std::string(kSharedName).append(owner);
  TRY(const int descriptor, open_shared_memory(name));
  const off_t bytes = ::lseek(descriptor, 0, SEEK_END);
  return std::unique_ptr<SheetMemory>(std::make_unique<SharedSheets>(std::move(name), descriptor, bytes));
}

}  // namespace gabion::gateway::usage
