// Reading a range that has compressed leaves: a BlockReader fetches their stored bytes, and a wrapper decodes them.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "gateway/data/block_reader.h"
#include "gateway/data/frame_memory.h"

namespace gabion::gateway::data {

// Takes what a BlockReader takes; any of the sources may be compressed. corrupt: a frame table is damaged. Waits for memory.
task<Result<std::unique_ptr<Reader>>> read_compressed(Core& core, FrameMemory& memory, Context ctx,
                                                      std::deque<ReadSource> sources, std::vector<Pins::Pin> pins,
                                                      KeyStore::Use use);

}  // namespace gabion::gateway::data
