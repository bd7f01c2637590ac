// Pipe is what the task that makes a request shares with the thread that carries it out: a bounded buffer in each direction, and
// the outcome. For common/curl alone.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "common/async.h"
#include "common/curl/transport.h"

namespace gabion::curl {

inline constexpr std::size_t kUploadAhead = 512 * KiB;  // below this the source is asked for more
inline constexpr std::size_t kDownloadAhead = 1 * MiB;  // from this on the server is held back

struct Pipe {
  // Wakes the task. Set under the mutex, so that the task cannot end, and its executor with it, while the thread still posts
  // there.
  Event changed;

  std::mutex mutex;  // guards all below
  std::function<bool()> stopping;
  bool abandoned = false;  // by the task

  std::deque<Bytes> upload;
  std::size_t upload_bytes = 0;
  bool upload_ended = false;  // the source has given everything

  std::optional<Response> head;
  std::string download;
  std::optional<Result<void>> outcome;

  bool is_refused() const { return head && head->status >= 300; }
};

}  // namespace gabion::curl
