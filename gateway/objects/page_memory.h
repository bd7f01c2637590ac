// Counts the pages that a call reads for its response against the memory budget, until the call ends. Each listing of the layer
// reads through read_counted(), so no dialect has to. For one call, on its task.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <vector>

#include "gateway/objects/call.h"

namespace gabion::metadata {
struct ObjectPage;
struct VersionPage;
struct UploadPage;
struct PartPage;
class TreePage;
}  // namespace gabion::metadata

namespace gabion::gateway::objects {

// Grows the hold to at least `bytes`. The call gives up its admission slot while it waits. SlowDown.
task<Outcome<>> reserve_for_response(const Call& call, http::ResponseHold& hold, std::size_t bytes,
                                     http::ResponseUse use = http::ResponseUse::estimate);
// For a list of up to so many entries that is put together from many reads. Kept until the call ends.
task<Outcome<>> reserve_entries(const Call& call, std::size_t entries);
// For what has already been built, so it does not wait. SlowDown.
Outcome<> count_for_response(http::ResponseHold& hold, std::size_t bytes);
// For a call that keeps the entries of several pages: `bytes` is that of all so far. SlowDown.
Outcome<> count_kept_pages(const Call& call, std::size_t bytes);

// These include the text that a response makes of the entries, so a page that fits is not refused once that is written.
std::size_t memory_of(std::string_view name);
std::size_t memory_of(const google::protobuf::MessageLite& entry);
std::size_t memory_of(const metadata::ObjectPage& page);
std::size_t memory_of(const metadata::VersionPage& page);
std::size_t memory_of(const metadata::UploadPage& page);
std::size_t memory_of(const metadata::PartPage& page);
std::size_t memory_of(const metadata::TreePage& page);
std::size_t memory_of(const std::vector<metadata::Bucket>& page);

// `read` returns a task with the Outcome of a page of up to `entries`. A page that does not fit is dropped, and read again when
// there is room. A call holds the size of its largest page.
template <class Read>
std::invoke_result_t<Read> read_counted(const Call& call, std::size_t entries, Read read) {
  http::ResponseHold& hold = call.state.page_memory;
  if (hold.account() == nullptr) co_return co_await read();
  const std::size_t before = hold.bytes();
  if (before == 0) CO_CHECK(co_await reserve_entries(call, entries));  // otherwise the earlier page is the estimate
  for (bool is_estimated = true;; is_estimated = false) {
    std::size_t bytes = before;
    {
      auto page = co_await read();
      if (page) bytes = std::max(before, memory_of(*page));
      // The estimate may have been granted on trial, beyond the tenant's share.
      if (is_estimated) (void)hold.resize(before, http::ResponseUse::page);
      if (hold.resize(bytes, http::ResponseUse::page)) co_return page;
    }
    (void)hold.resize(before, http::ResponseUse::page);
    CO_CHECK(co_await reserve_for_response(call, hold, bytes, http::ResponseUse::page));
  }
}

}  // namespace gabion::gateway::objects
