// DownloadRoom admits the downloads of one synced folder so that together they leave the drive's reserve free. Thread-safe. It
// must outlive the writers that it returns.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "client/sync/files.h"
#include "client/sync/platform/drive_space.h"

namespace gabion::sync {

class DownloadRoom {
 public:
  explicit DownloadRoom(std::string folder) : folder_(std::move(folder)) {}

  bool has_room_for(std::uint64_t bytes) const { return lacking(bytes) == 0; }
  bool is_nearly_full() const { return drive_space(folder_).is_nearly_full(); }
  // Errc::exhausted.
  Result<> check_room_for_folder() const;

  // Errc::exhausted if the rest of `size` bytes does not fit, even after `free_up` was called with the number that is lacking.
  // If other programs take the room later, the writer fails in the same way, and gives its bytes back.
  Result<std::unique_ptr<StagedWriter>> admit(std::unique_ptr<StagedWriter> writer, std::uint64_t size,
                                              const std::function<void(std::uint64_t)>& free_up);

 private:
  class AdmittedWriter;

  std::uint64_t lacking(std::uint64_t bytes) const { return drive_space(folder_).lacking(bytes, promised_); }

  const std::string folder_;
  std::mutex admission_;
  std::atomic<std::uint64_t> promised_ = 0;  // what the admitted downloads have yet to write
};

}  // namespace gabion::sync
