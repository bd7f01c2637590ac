// Plain TCP as a ByteStream, and the client's side of making one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "common/net/byte_stream.h"
#include "common/net/deadline_sweeper.h"
#include "common/net/socket_handle.h"

struct sockaddr;

namespace gabion::net {

// `executor` is that of the one thread which uses the stream and owns `sweeper`.
std::unique_ptr<ByteStream> make_tcp_stream(Executor executor, DeadlineSweeper& sweeper, SocketHandle socket);

// Where a connection may lead. An address that somebody else has chosen must not open what only this machine and its
// neighbours can reach.
enum class Reach { everywhere, internet };
bool is_within(Reach reach, const sockaddr* address);

// Resolves `host` (a name or an address) and connects to the first address that answers. The time until
// `deadline` is shared among the addresses. denied when all its addresses are out of reach.
task<Result<SocketHandle>> connect_socket(std::string host, std::uint16_t port, Clock& clock,
                                          TimePoint deadline, Reach reach = Reach::everywhere);

}  // namespace gabion::net
