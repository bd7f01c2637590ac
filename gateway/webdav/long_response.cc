#include "gateway/webdav/long_response.h"

#include "gateway/objects/page_memory.h"
#include "gateway/webdav/xml.h"

namespace gabion::gateway::webdav {

task<Outcome<>> LongResponse::flush_if_full() {
  if (unsent_.size() >= chunk_bytes_) CO_CHECK(co_await flush());
  co_return Outcome<>();
}

task<Outcome<>> LongResponse::flush() {
  http::Exchange& exchange = request_.exchange;
  // Each time, as the page that has paid for the earlier chunks may be gone.
  CO_CHECK(objects::count_for_response(hold_, chunk_bytes_));
  Result<void> sent;
  if (!exchange.responded()) {
    unsent_.insert(0, kXmlDeclaration);
    exchange.set_header("Content-Type", kXmlType);
    sent = co_await exchange.begin_chunked(207);
  }
  if (sent && !unsent_.empty()) sent = co_await exchange.write(Bytes::unowned(as_bytes(unsent_)));
  unsent_.clear();
  co_return sent ? Outcome<>() : Outcome<>(s3::to_s3(sent.error()));
}

task<Outcome<>> LongResponse::finish(std::string_view end) {
  unsent_ += end;
  if (!request_.exchange.responded()) co_return co_await request_.respond_xml(207, std::move(unsent_));
  CO_CHECK(co_await flush());
  co_await request_.exchange.end_chunked();
  co_return Outcome<>();
}

}  // namespace gabion::gateway::webdav
