// RocksDB flushes and compacts all databases of the process on one thread each. A job on a drive that hangs keeps its thread, so
// the databases on healthy drives would wait for it. Call from one thread.
#pragma once

namespace gabion {

// While a drive is stalling, adds a thread for each job that waits. Otherwise returns to the usual number.
void size_rocks_thread_pools(bool is_any_drive_stalling);

}  // namespace gabion
