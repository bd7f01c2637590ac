#include "common/net/tcp.h"

#include <boost/asio/redirect_error.hpp>

#include "common/net/socket_stream.h"
#include "common/use_task.h"

namespace gabion::net {
namespace {

class TcpStream final : public SocketStream {
 public:
  using SocketStream::SocketStream;

  // Asio tries a non-blocking recv first, unless the last one told that nothing more is there, and waits only
  // then; on wake-up it receives at once. A request of one packet therefore costs one recv.
  task<Result<std::size_t>> read_some(MutableBytes into) override {
    CO_CHECK(usable());
    boost::system::error_code error;
    const std::size_t n = co_await socket_.async_read_some(asio::buffer(into.data(), into.size()),
                                                           asio::redirect_error(use_task, error));
    if (!error) co_return n;
    if (error == asio::error::eof) {
      peer_closed_ = true;
      co_return Error(Errc::end_of_stream, "the peer closed the connection");
    }
    co_return io_error(error.value(), "recv");
  }

  task<Result<void>> write_all(std::span<const ByteView> pieces) override { return send_all(pieces); }

  task<void> close() override { co_await close_socket(); }
  bool is_encrypted() const override { return false; }
};

}  // namespace

std::unique_ptr<ByteStream> make_tcp_stream(Executor executor, DeadlineSweeper& sweeper,
                                            SocketHandle socket) {
  return std::make_unique<TcpStream>(std::move(executor), sweeper, std::move(socket));
}

}  // namespace gabion::net
