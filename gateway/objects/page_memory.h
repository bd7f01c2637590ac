// Counts the pages that a call reads for its response against the memory budget, until the call ends. Each listing of the layer
// reads through read_counted(), so no dialect has to. For one call, on its task.
#pragma once

#include <algorithm>
#include <cstddef>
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

std::size_t memory_of(const google::protobuf::MessageLite& entry);

struct PageSize {
  std::size_t bytes = 0;
  bool has_more = false;
};
PageSize size_of(const metadata::ObjectPage& page);
PageSize size_of(const metadata::VersionPage& page);
PageSize size_of(const metadata::UploadPage& page);
PageSize size_of(const metadata::PartPage& page);
PageSize size_of(const metadata::TreePage& page);
PageSize size_of(const std::vector<metadata::Bucket>& page);

// `read` returns a task with the Outcome of a page of up to `entries`. If the page exceeds its estimate and does not fit, it is
// dropped, and read again when there is room. A call holds the size of its largest page.
template <class Read>
std::invoke_result_t<Read> read_counted(const Call& call, std::size_t entries, Read read) {
  http::ResponseHold& hold = call.state.page_memory;
  if (hold.account() == nullptr) co_return co_await read();
  const std::size_t before = hold.bytes();
  CO_CHECK(co_await reserve_entries(call, entries));
  for (;;) {
    PageSize size;
    {
      auto page = co_await read();
      if (page) size = size_of(*page);
      // The estimate stays for the next page, which then need not wait in the middle of a response.
      if (hold.resize(std::max(size.bytes, size.has_more ? hold.bytes() : before), http::ResponseUse::page)) co_return page;
    }
    (void)hold.resize(before);
    CO_CHECK(co_await reserve_for_response(call, hold, size.bytes, http::ResponseUse::page));
  }
}

}  // namespace gabion::gateway::objects
