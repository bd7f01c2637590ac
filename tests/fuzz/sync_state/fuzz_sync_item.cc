// A stored item is either refused, or reads the same after it has been written again.
#include "client/sync/state/item_codec.h"
#include "common/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync;
  const ItemColumns columns{2, "id", Queue::changed, kRoot, "remote", kRoot, "local", 3};
  const auto item = decode_item(columns, {reinterpret_cast<const char*>(data), size});
  if (item) GABION_CHECK(decode_item(columns, encode_item(*item)) == item, "an item changes when it is stored");
  return 0;
}
