// The input is a half of a doubled file, the content of `node.key`, and a recovery code. None crashes its reader.
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "server/keys/doubled_file.h"
#include "server/keys/key_slots.h"
#include "server/keys/recovery_code.h"
#include "tests/support/sim/sim.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::serve;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  (void)decode_half(input);
  GABION_CHECK(decode_half(encode_half(input)) == input, "a half gives its content back");
  (void)parse_recovery_code(input);
  gabion::SeededRng rng(1);
  gabion::sim::SimDisk disk(rng);
  GABION_CHECK(overwrite_halves(disk, kNodeKeyFile, input).has_value(), "the file is written");
  const FoundSlots slots = FoundSlots::on({&disk});
  (void)slots.open_with({gabion::SecretKey()});
  // The host key would be read from any path that the input names.
  if (slots.host_key_file().empty() && !slots.open({})) (void)slots.shortfall();
  return 0;
}
