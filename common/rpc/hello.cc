#include "common/rpc/hello.h"

#include <fmt/format.h>

#include "common/reasons.h"
#include "common/rpc/frame.h"
#include "common/rpc/status.h"

namespace gabion::rpc {
namespace {

// version u16, oldest u16, node u32, cluster 16 bytes, which suffice to reject a version; then priority u8. A later version may
// say more behind it.
constexpr std::size_t kHelloBytes = 24;
constexpr FrameLimits kGreetingLimits{.meta = 8 * KiB, .payload = 0};

Error other_release(std::string message) { return {Errc::invalid, std::move(message), {.reason = std::string(kOtherRelease)}}; }

task<Result<void>> send(net::ByteStream& stream, FrameKind kind, std::string meta) {
  FrameHead head;
  head.kind = kind;
  const std::string frame = encode_frame(head, meta, {});
  const ByteView piece = as_bytes(frame);
  co_return co_await stream.write_all({&piece, 1});
}

task<Result<Hello>> receive(net::ByteStream& stream) {
  FrameDecoder decoder(kGreetingLimits);
  while (true) {
    CO_TRY(const std::size_t n, co_await stream.read_some(decoder.room()));
    CO_TRY(const bool complete, decoder.commit(n));
    if (!complete) continue;
    const Frame frame = decoder.take();
    if (frame.head.kind == FrameKind::refusal) {
      const Error refusal = decode_error(frame.meta);  // it has no room for a reason
      co_return refusal.code == Errc::invalid ? other_release(refusal.message) : refusal;
    }
    if (frame.head.kind != FrameKind::hello) co_return Error(Errc::invalid, "the peer sent no handshake");
    co_return decode_hello(frame.meta);
  }
}

std::string versions_of(const Hello& hello) {
  const std::string node = hello.identity.is_stranger() ? "the joining node" : to_string(hello.identity.node);
  return hello.oldest == hello.version ? fmt::format("{} speaks version {}", node, hello.version)
                                       : fmt::format("{} speaks versions {} to {}", node, hello.oldest, hello.version);
}

std::string_view first_release_with(std::uint16_t version) { return version == kOldestProtocolVersion ? "0.6.0" : "0.7.0"; }

Hello hello_of(Identity self) {
  Hello mine;
  mine.identity = self;
  if (self.oldest_version != nullptr) mine.oldest = *self.oldest_version;
  return mine;
}

Result<void> check_version(const Hello& theirs, Identity self) {
  const Hello mine = hello_of(self);
  if (theirs.oldest <= mine.version && mine.oldest <= theirs.version) return {};
  const std::string release =
      theirs.version < mine.oldest ? fmt::format(" to release {} or later", first_release_with(mine.oldest)) : "";
  return other_release(fmt::format("the protocols differ, as {} and {}: upgrade the older program{}", versions_of(theirs),
                                   versions_of(mine), release));
}

Result<Peer> check_caller(const Hello& hello, Identity self, Identity certified) {
  TRY_OK(check_version(hello, self));
  const Identity& said = hello.identity;
  if (said.node != certified.node) {
    return Error(Errc::denied, "the peer says that it is " + to_string(said.node) + ", but its certificate " +
                                   (certified.is_stranger() ? "is missing" : "says that it is " + to_string(certified.node)));
  }
  if (said.is_stranger()) return Peer{};
  if (said.cluster != self.cluster || certified.cluster != self.cluster) {
    return Error(Errc::denied, to_string(self.node) + " belongs to cluster " + self.cluster.to_hex() + ", and not to " +
                                   said.cluster.to_hex());
  }
  return Peer{said.node};
}

Result<void> check_answerer(const Hello& hello, Identity self, NodeId wanted) {
  TRY_OK(check_version(hello, self));
  const Identity& said = hello.identity;
  if (!self.is_stranger() && said.cluster != self.cluster) {
    return Error(Errc::denied, "the node there belongs to cluster " + said.cluster.to_hex() + ", this one to " +
                                   self.cluster.to_hex());
  }
  if (wanted != NodeId{} && said.node != wanted) {
    return Error(Errc::denied, "the node there is " + to_string(said.node) + ", and not " + to_string(wanted));
  }
  return {};
}

}  // namespace

std::string encode_hello(const Hello& hello) {
  std::string out(8, '\0');
  store_le(out.data(), hello.version);
  store_le(out.data() + 2, hello.oldest);
  store_le(out.data() + 4, static_cast<std::uint32_t>(hello.identity.node));
  out += hello.identity.cluster.raw();
  out += static_cast<char>(hello.priority);
  return out;
}

Result<Hello> decode_hello(std::string_view meta) {
  if (meta.size() < kHelloBytes) return Error(Errc::invalid, "a greeting of " + std::to_string(meta.size()) + " bytes");
  Hello hello;
  hello.version = load_le<std::uint16_t>(meta.data());
  hello.oldest = load_le<std::uint16_t>(meta.data() + 2);
  hello.identity.node = NodeId{load_le<std::uint32_t>(meta.data() + 4)};
  hello.identity.cluster = *ClusterId::from_raw(meta.substr(8, 16));
  const bool is_background = meta.size() > kHelloBytes && meta[kHelloBytes] == static_cast<char>(Priority::background);
  hello.priority = is_background ? Priority::background : Priority::interactive;
  return hello;
}

task<Result<void>> greet(net::ByteStream& stream, Identity self, NodeId wanted, Priority priority) {
  Hello mine = hello_of(self);
  mine.priority = priority;
  CO_CHECK(co_await send(stream, FrameKind::hello, encode_hello(mine)));
  CO_TRY(const Hello theirs, co_await receive(stream));
  co_return check_answerer(theirs, self, wanted);
}

task<Result<Caller>> receive_greeting(net::ByteStream& stream, Identity self, Identity certified, Result<void> admitted) {
  CO_TRY(const Hello theirs, co_await receive(stream));
  Result<Peer> peer = check_caller(theirs, self, certified);
  if (peer && !admitted) peer = admitted.error();
  if (!peer) {
    // Whether the refusal arrives is the peer's concern; why it was refused is what counts here.
    (void)co_await send(stream, FrameKind::refusal, encode_error(peer.error()));
    co_return peer.error();
  }
  CO_CHECK(co_await send(stream, FrameKind::hello, encode_hello(hello_of(self))));
  co_return Caller{*peer, theirs.priority};
}

}  // namespace gabion::rpc
