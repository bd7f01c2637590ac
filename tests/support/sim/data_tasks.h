// Whole writes and reads of a DataStore as one task, for tests.
#pragma once

#include <string>

#include "gateway/data/data_store.h"
#include "gateway/data/placement.h"
#include "tests/support/helpers/random_text.h"

namespace gabion::test {

inline task<Result<gateway::data::Written>> write_all(gateway::data::DataStore& store, std::string content,
                                                      std::optional<std::uint64_t> hint, std::size_t step) {
  CO_TRY(auto writer, co_await store.write(Context(), "default", hint));
  for (std::size_t i = 0; i < content.size(); i += step) {
    CO_CHECK(co_await writer->append(as_bytes(std::string_view(content).substr(i, step))));
  }
  auto written = co_await writer->finish();
  if (written) writer->release();
  co_return written;
}

// Stores the only block of a manifest as copies instead of shards, as release 0.1.0 did up to 128 KiB.
inline task<Result<metadata::Manifest>> turn_into_copies(gateway::data::Placement& placement, metadata::Manifest manifest) {
  CO_TRY(const gateway::data::BlockRef block, gateway::data::block_ref(manifest, 0, 0));
  const gateway::data::BlockLayout layout(block);
  const auto view = placement.view();
  std::string sealed;
  for (std::uint8_t shard = 0; shard < layout.shards(); ++shard) {
    chunkserver::ShardStore& drive = *view->drives[*view->home(block, shard)].store;
    const std::vector<chunkserver::ShardKey> keys{{block.id, shard}};
    CO_TRY(const Bytes bytes, co_await drive.read(Context(), keys.front(), 0, static_cast<std::uint32_t>(layout.shard_bytes())));
    sealed += bytes.text();
    CO_CHECK(co_await drive.remove(Context(), keys));
  }
  const std::vector<Bytes> copy{Bytes::copy_of(sealed.substr(0, layout.sealed()))};
  for (std::uint8_t shard = 0; shard <= block.profile.parity; ++shard) {
    const chunkserver::ShardKey key{block.id, shard};
    CO_CHECK(co_await view->drives[*view->home(block, shard)].store->put(Context(), key, copy));
  }
  manifest.mutable_blocks(0)->set_copies(true);
  co_return manifest;
}

inline task<Result<std::string>> read_all(gateway::data::DataStore& store, metadata::ManifestId id,
                                          metadata::Manifest manifest, std::uint64_t offset, std::uint64_t length,
                                          metadata::GroupId group = metadata::kRootGroup) {
  CO_TRY(auto reader, co_await store.read(Context(), group, id, std::move(manifest), offset, length));
  std::string out;
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return out;
    out += piece.text();
  }
}

}  // namespace gabion::test
