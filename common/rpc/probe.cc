#include "common/rpc/probe.h"

#include "common/net/tcp.h"

namespace gabion::rpc {
namespace {

constexpr std::size_t kProbeBytes = 10 * KiB;  // more than a jumbo frame

// A running node closes an empty connection at once, and only small packets are needed for that. For a process that stands
// still, the kernel accepts the connection but leaves it open.
task<bool> closes_empty_connection(Dialer& dialer, PeerAddress to, TimePoint deadline) {
  auto socket = co_await net::connect_socket(to.host, to.port, dialer.clock, deadline);
  if (!socket) co_return false;
  const Executor executor = co_await asio::this_coro::executor;
  const auto stream = net::make_tcp_stream(executor, dialer.sweeper, std::move(*socket));
  stream->set_deadline(deadline);
  const auto closed = co_await stream->finish();
  stream->abort();
  co_return closed.has_value();
}

}  // namespace

task<ProbeResult> probe_peer(ConnectionHost& host, Dialer& dialer, PeerAddress to, Duration timeout) {
  auto stream = co_await dial(dialer, to, dialer.clock.now() + timeout);
  if (!stream) {
    if (stream.error().code != Errc::deadline) co_return ProbeResult::no_connection;
    // The handshake has large packets too.
    const bool is_running = co_await closes_empty_connection(dialer, to, dialer.clock.now() + timeout / 2);
    co_return is_running ? ProbeResult::loses_large_packets : ProbeResult::no_connection;
  }
  Gate gate;
  Connection connection(host, std::move(*stream), Peer{to.node}, to_string(to), nullptr);
  spawn(host.executor, gate, "rpc probe", connection.run());
  Context ctx;
  ctx.deadline = dialer.clock.now() + timeout;
  const auto reply = co_await connection.call(ctx, Method::probe, std::string(kProbeBytes, '\0'), {});
  const bool is_lost = !reply && (reply.error().code == Errc::deadline || connection.peer_was_silent());
  const ProbeResult result = is_lost             ? ProbeResult::loses_large_packets
                             : connection.open() ? ProbeResult::works
                                                 : ProbeResult::no_connection;
  if (result == ProbeResult::works)
    connection.drain();
  else
    connection.abort();
  co_await gate.close();
  co_return result;
}

}  // namespace gabion::rpc
