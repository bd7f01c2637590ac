// Memory for large reads that wait for a device. Any thread of the drives' pools may make such a read, and jemalloc keeps freed
// pages in the arena of the thread that allocated them, so every arena would grow to the size of a whole read-ahead window.
// These buffers share one arena instead. Thread-safe.
#pragma once

#include "common/bytes.h"

namespace gabion::chunkserver {

// Uninitialised, and aligned like any Buffer. In a program without jemalloc it is an ordinary one.
Buffer large_read_buffer(std::size_t size);

}  // namespace gabion::chunkserver
