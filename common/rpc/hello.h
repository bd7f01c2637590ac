// The greeting that opens every connection, before Connection takes the stream over: each side says which versions of the
// protocol it speaks, which cluster it belongs to and which node it is. The one that connects greets first. A greeting that
// does not fit is answered with a refusal that says why. What a node says of itself must be what its certificate says.
//
// The time allowed is the stream's deadline.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/context.h"
#include "common/ids.h"
#include "common/net/byte_stream.h"
#include "common/result.h"
#include "common/rpc/rpc.h"

namespace gabion::rpc {

// Versions of the protocol that this program speaks: 3 plus the feature level (metadata/level.h). Once a cluster has a level, its
// nodes reject programs that would apply the same command of the metadata differently: see Identity::oldest_version.
inline constexpr std::uint16_t kProtocolVersion = 9;
inline constexpr std::uint16_t kOldestProtocolVersion = 8;

// Who a node is. Without a cluster: a stranger, who wants to join one.
struct Identity {
  ClusterId cluster;
  NodeId node{};
  // Of this node: the oldest version that it accepts now. It must outlive the connections. nullptr: kOldestProtocolVersion.
  const std::atomic<std::uint16_t>* oldest_version = nullptr;
  bool is_stranger() const { return node == NodeId{}; }
};

struct Hello {
  std::uint16_t version = kProtocolVersion;
  std::uint16_t oldest = kOldestProtocolVersion;
  Identity identity;
  Priority priority = Priority::interactive;  // of what the connection is for
};
std::string encode_hello(const Hello& hello);
Result<Hello> decode_hello(std::string_view meta);

// The side that connects, to the node `wanted` (0: any). A stranger takes any cluster: it has checked the authority. denied:
// it is another cluster or node, or refuses us. invalid, with the reason kOtherRelease: the two have no version in common.
task<Result<void>> greet(net::ByteStream& stream, Identity self, NodeId wanted, Priority priority = Priority::interactive);

// The side that was connected to, by a peer whose certificate says `certified` (a stranger without one). A peer that would be
// welcome is told the error of `admitted` where that is one.
struct Caller {
  Peer peer;
  Priority priority = Priority::interactive;
};
task<Result<Caller>> receive_greeting(net::ByteStream& stream, Identity self, Identity certified, Result<void> admitted = {});

}  // namespace gabion::rpc
