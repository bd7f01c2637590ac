// A damaged journal of replaced files yields only records that lead from the trash into the folder, and that encode to
// themselves.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/sync/platform/linux/late_writes.h"
#include "common/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync;
  for (const JournalRecord& record : decode_journal({reinterpret_cast<const char*>(data), size})) {
    GABION_CHECK(record.offset < size && data[record.offset] == '+', "the offset is that of the record's mark");
    GABION_CHECK(record.file.trash_path.starts_with(".gabion/trash/") && is_user_path(record.file.path), "paths stay inside");
    const std::string line = encode_displaced(record.file);
    const std::vector<JournalRecord> again = decode_journal(line);
    GABION_CHECK(again.size() == 1 && encode_displaced(again[0].file) == line, "a record survives encoding");
  }
  return 0;
}
