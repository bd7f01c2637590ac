// A stored item is either refused, or reads the same after it has been written again. Any text will do as the records of saves.
#include "client/sync/engine/observe/open_saves.h"
#include "client/sync/state/item_codec.h"
#include "common/check.h"
#include "tests/sim/sync/sim_client.h"

namespace gabion::sync {
namespace {

void use_as_saves(const std::string& text) {
  sim::Environment environment(1);
  sim::SimServer server(environment);
  sim::SimClient client(environment, server, {"laptop", 100, 1000});
  client.store.set("open_saves", text);
  client.store.set("late_saves", text);
  Tree tree(client.store, client, std::string(kRootId), true);
  guard_late_saves_in(tree, kRoot, environment.wall());
  OpenSaves saves(tree, environment);
  saves.review();
  saves.release("");
  GABION_CHECK(!OpenSaves(tree, environment).release(""), "a released save is open again");
}

}  // namespace
}  // namespace gabion::sync

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync;
  const ItemColumns columns{2, "id", Queue::changed, kRoot, "remote", kRoot, "local", 3};
  const auto item = decode_item(columns, {reinterpret_cast<const char*>(data), size});
  if (item) GABION_CHECK(decode_item(columns, encode_item(*item)) == item, "an item changes when it is stored");
  use_as_saves({reinterpret_cast<const char*>(data), size});
  return 0;
}
