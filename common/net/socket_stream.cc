#include "common/net/socket_stream.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <boost/asio/redirect_error.hpp>
#include <cerrno>

#include "common/bytes.h"
#include "common/check.h"
#include "common/use_task.h"

namespace gabion::net {
namespace {

using boost::asio::ip::tcp;

// An upload that is refused while it is under way: so much of it is thrown away for so long before the reset.
constexpr std::size_t kLingerBytes = 16 * MiB;
constexpr Duration kLingerTime = std::chrono::seconds(2);

// The protocol only matters for sockets that Asio opens itself.
tcp::socket adopt(const Executor& executor, SocketHandle& handle) {
  tcp::socket socket(executor);
  boost::system::error_code failed;
  socket.assign(tcp::v4(), handle.release(), failed);
  GABION_CHECK(!failed, "the event loop refuses a fresh socket");
  return socket;
}

// Where a gathered write stands: pieces before `index` are sent, and `offset` bytes of that one.
struct Gather {
  std::span<const ByteView> pieces;
  std::size_t index = 0;
  std::size_t offset = 0;

  void advance(std::size_t sent) {
    while (index < pieces.size() && sent >= pieces[index].size() - offset) {
      sent -= pieces[index].size() - offset;
      offset = 0;
      ++index;
    }
    offset += sent;
  }
};

ssize_t send_gathered(int descriptor, const Gather& gather) {
  constexpr std::size_t kPieces = 16;
  std::array<iovec, kPieces> vectors;
  const std::size_t count = std::min(kPieces, gather.pieces.size() - gather.index);
  for (std::size_t i = 0; i < count; ++i) {
    const ByteView piece = gather.pieces[gather.index + i];
    const std::size_t skip = i == 0 ? gather.offset : 0;
    vectors[i] = {const_cast<std::byte*>(piece.data()) + skip, piece.size() - skip};
  }
  msghdr message{};
  message.msg_iov = vectors.data();
  message.msg_iovlen = count;
  return ::sendmsg(descriptor, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace

SocketStream::SocketStream(Executor executor, DeadlineSweeper& sweeper, SocketHandle handle)
    : DeadlineTarget(sweeper), socket_(adopt(executor, handle)), peer_(handle.peer()) {
  boost::system::error_code failed;
  socket_.native_non_blocking(true, failed);
  GABION_CHECK(!failed, "a socket cannot be made non-blocking");
}

SocketHandle SocketStream::release_socket() {
  boost::system::error_code failed;
  const int descriptor = socket_.release(failed);
  GABION_CHECK(!failed, "the event loop does not let go of a socket");
  return SocketHandle(descriptor, peer_);
}

void SocketStream::abort() {
  aborted_ = true;
  boost::system::error_code ignored;  // there is nothing left to save
  socket_.close(ignored);
}

void SocketStream::expire() {
  boost::system::error_code ignored;
  socket_.cancel(ignored);
}

task<boost::system::error_code> SocketStream::wait_readable() {
  boost::system::error_code error;
  co_await socket_.async_wait(tcp::socket::wait_read, asio::redirect_error(use_task, error));
  co_return error;
}

task<boost::system::error_code> SocketStream::wait_writable() {
  boost::system::error_code error;
  co_await socket_.async_wait(tcp::socket::wait_write, asio::redirect_error(use_task, error));
  co_return error;
}

task<Result<void>> SocketStream::send_all(std::span<const ByteView> pieces) {
  Gather gather{pieces};
  gather.advance(0);
  while (gather.index < pieces.size()) {
    CO_CHECK(usable());
    const ssize_t n = send_gathered(socket_.native_handle(), gather);
    if (n >= 0) {
      gather.advance(static_cast<std::size_t>(n));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno != EAGAIN) co_return io_error(errno, "send");
    const auto error = co_await wait_writable();
    if (error) co_return io_error(error.value(), "send");
  }
  co_return Result<void>();
}

Error SocketStream::io_error(int error_number, std::string_view what) const {
  if (aborted_) return Error(Errc::cancelled, "the connection was dropped");
  if (expired()) return Error(Errc::deadline, "the connection's deadline has passed");
  if (error_number == ECONNRESET || error_number == EPIPE)
    return Error(Errc::end_of_stream, "the peer reset the connection");
  return errno_error(error_number, what, peer_);
}

Result<void> SocketStream::usable() const {
  if (aborted_) return Error(Errc::cancelled, "the connection was dropped");
  if (!socket_.is_open()) return Error(Errc::cancelled, "the connection is closed");
  if (expired()) return Error(Errc::deadline, "the connection's deadline has passed");
  return {};
}

task<Result<void>> SocketStream::finish() {
  CO_CHECK(usable());
  ::shutdown(socket_.native_handle(), SHUT_WR);
  while (!peer_closed_) {
    CO_CHECK(usable());
    const ssize_t n = ::recv(socket_.native_handle(), nullptr, kLingerBytes, MSG_TRUNC | MSG_DONTWAIT);
    peer_closed_ = n == 0;
    if (n >= 0) continue;
    if (errno != EAGAIN && errno != EINTR) co_return io_error(errno, "recv");
    if (const auto error = co_await wait_readable()) co_return io_error(error.value(), "recv");
  }
  // The peer's end of stream acknowledges all that it had received. The end of this side counts as one byte.
  int unacknowledged = 0;
  if (::ioctl(socket_.native_handle(), SIOCOUTQ, &unacknowledged) != 0) co_return io_error(errno, "ioctl");
  if (unacknowledged > 1) co_return Error(Errc::end_of_stream, "the peer closed the connection before it had everything");
  co_await close_socket();
  co_return Result<void>();
}

task<void> SocketStream::close_socket() {
  if (!socket_.is_open()) co_return;
  ::shutdown(socket_.native_handle(), SHUT_WR);
  start_deadline(now() + kLingerTime);
  std::size_t discarded = 0;
  while (!peer_closed_ && discarded < kLingerBytes) {
    // MSG_TRUNC makes TCP throw the bytes away without copying them anywhere.
    const ssize_t n = ::recv(socket_.native_handle(), nullptr, kLingerBytes, MSG_TRUNC | MSG_DONTWAIT);
    if (n > 0) {
      discarded += static_cast<std::size_t>(n);
    } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
      break;
    } else if (errno == EAGAIN) {
      const auto error = co_await wait_readable();
      if (error || expired()) break;
    }
  }
  boost::system::error_code ignored;
  socket_.close(ignored);
}

}  // namespace gabion::net
