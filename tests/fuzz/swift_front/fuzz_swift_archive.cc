// Any bytes as a tar archive yield the same files however they are split. Any bytes as gzip or bzip2 make progress or fail.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/swift/bulk/decompressor.h"
#include "tests/support/helpers/describe_tar.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::swift::front;

// Repairs the checksums, which the fuzzer would hardly ever get right.
std::string with_checksums(std::string archive) {
  for (std::size_t at = 0; at + 512 <= archive.size(); at += 512) {
    if (archive.compare(at + 257, 5, "ustar") != 0) continue;
    archive.replace(at + 148, 8, 8, ' ');
    unsigned sum = 0;
    for (std::size_t i = 0; i < 512; ++i) sum += static_cast<unsigned char>(archive[at + i]);
    for (std::size_t i = 6; i-- > 0; sum /= 8) archive[at + 148 + i] = static_cast<char>('0' + sum % 8);
  }
  return archive;
}

void expand(Compression compression, ByteView input) {
  Decompressor decompressor(compression);
  for (int pieces = 0; pieces < 64 && !input.empty(); ++pieces) {
    const std::size_t before = input.size();
    const auto piece = decompressor.next(input);
    if (!piece) return;
    GABION_CHECK(!piece->empty() || input.size() < before || decompressor.complete(), "decompression makes progress");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  expand(Compression::gzip, as_bytes(bytes));
  expand(Compression::bzip2, as_bytes(bytes));
  const std::string archive = with_checksums(std::string(bytes));
  GABION_CHECK(test::describe_tar(archive, size % 97 + 1) == test::describe_tar(archive, size + 1),
               "how an archive is split does not matter");
  return 0;
}
