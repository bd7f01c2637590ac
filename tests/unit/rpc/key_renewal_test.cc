// TLS keys are renewed while bytes flow. Both ends run on the test's thread, over sockets that are full most of the time.
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/async.h"
#include "common/net/tls.h"
#include "tests/support/helpers/certificate.h"
#include "tests/support/helpers/random_text.h"
#include "tests/support/helpers/temp_dir.h"
#include "tests/unit/rpc/test_node.h"

namespace gabion::test {
namespace {

constexpr std::uint64_t kFewRecords = 4;
constexpr std::size_t kRenewalRounds = 60;

struct KeyUpdates {
  // For the connections that are made from the context afterwards.
  void watch(SSL_CTX* context) {
    SSL_CTX_set_msg_callback_arg(context, this);
    SSL_CTX_set_msg_callback(context, [](int sends, int, int type, const void* message, std::size_t, SSL*, void* self) {
      if (type != SSL3_RT_HANDSHAKE || *static_cast<const unsigned char*>(message) != SSL3_MT_KEY_UPDATE) return;
      ++(sends != 0 ? static_cast<KeyUpdates*>(self)->sent : static_cast<KeyUpdates*>(self)->received);
    });
  }
  std::size_t sent = 0, received = 0;
};

struct SocketEnds {
  SocketEnds() {
    std::array<int, 2> sockets{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets.data()) == 0);
    const int smallest = 1;
    for (const int socket : sockets) REQUIRE(::setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &smallest, sizeof smallest) == 0);
    server = net::SocketHandle(sockets[0], "client");
    client = net::SocketHandle(sockets[1], "server");
  }
  void run() {
    io.restart();
    io.poll();
  }
  asio::io_context io{1};
  RealClock clock;
  net::DeadlineSweeper sweeper{clock};
  net::SocketHandle server, client;
};

struct MixedMessage {
  std::string inside, bypassing;
};

task<Result<void>> send_mixed(net::ByteStream& stream, std::span<const MixedMessage> messages) {
  for (const MixedMessage& message : messages) {
    const std::array pieces{as_bytes(message.inside), as_bytes(message.bypassing)};
    auto writing = message.bypassing.empty() ? stream.write_all(std::span(pieces).first(1)) : stream.write_bypassing(pieces);
    CO_CHECK(co_await std::move(writing));
  }
  co_return Result<void>();
}

task<Result<void>> expect_text(net::ByteStream& stream, std::string_view text, bool bypasses) {
  std::string got(text.size(), '\0');
  for (MutableBytes rest = std::as_writable_bytes(std::span(got)); !rest.empty();) {
    auto reading = bypasses ? stream.read_bypassing(rest) : stream.read_some(rest);
    CO_TRY(const std::size_t size, co_await std::move(reading));
    rest = rest.subspan(size);
  }
  if (got != text) co_return Error(Errc::corrupt, "other bytes arrived");
  co_return Result<void>();
}

task<Result<void>> expect_mixed(net::ByteStream& stream, std::span<const MixedMessage> messages) {
  for (const MixedMessage& message : messages) {
    CO_CHECK(co_await expect_text(stream, message.inside, false));
    CO_CHECK(co_await expect_text(stream, message.bypassing, true));
  }
  co_return Result<void>();
}

// A server's stream, and a plain OpenSSL client, which renews no key unless it is asked to.
class ServedClient {
 public:
  explicit ServedClient(int version) {
    const net::CertificateFiles files{directory_.path() + "/cert.pem", directory_.path() + "/key.pem"};
    write_certificate("test", files.chain, files.key);
    const auto certificates = net::TlsContext::load({files}).value();
    net::ThreadTls tls(*certificates);
    server_ = net::make_tls_stream(ends_.io.get_executor(), ends_.sweeper, tls, std::move(ends_.server), kFewRecords);
    updates.watch(context_.get());
    SSL_CTX_set_max_proto_version(context_.get(), version);
    client_.reset(SSL_new(context_.get()), SSL_free);
    SSL_set_fd(client_.get(), ends_.client.descriptor());
    SSL_set_connect_state(client_.get());
  }

  void upload() {
    finish(expect_text(*server_, "up", false), [this] { return SSL_write(client_.get(), "up", 2); });
  }
  void download() {
    const std::array messages{MixedMessage{"down", ""}};
    std::string got(4, '\0');
    finish(send_mixed(*server_, messages), [&] { return SSL_read(client_.get(), got.data(), 4); });
    REQUIRE(got == "down");
  }

  KeyUpdates updates;

 private:
  void finish(task<Result<void>> serving, const std::function<int()>& call) {
    bool is_served = false;
    start_task(ends_.io.get_executor(), std::move(serving), [&](const Result<void>& result) { is_served = result.has_value(); });
    for (int attempts = 0; call() <= 0; ends_.run()) REQUIRE(++attempts < 100);
    ends_.run();
    REQUIRE(is_served);
  }

  TempDir directory_;
  SocketEnds ends_;
  std::shared_ptr<SSL_CTX> context_{SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  std::shared_ptr<SSL> client_;
  std::unique_ptr<net::ByteStream> server_;
};

}  // namespace

TEST_CASE("nodes renew their keys while both send, between bytes that bypass TLS, also if the peer renews none") {
  const bool does_client_renew = GENERATE(true, false);
  TestCluster cluster;
  const auto credentials = cluster.tls(n1);
  net::ThreadMutualTls tls(*credentials);
  KeyUpdates of_server, of_client;
  of_server.watch(tls.server().get());
  of_client.watch(tls.client().get());
  SocketEnds ends;
  const Executor executor = ends.io.get_executor();
  const std::array streams{net::make_mutual_tls_server(executor, ends.sweeper, tls, std::move(ends.server), kFewRecords),
                           net::make_mutual_tls_client(executor, ends.sweeper, tls, std::move(ends.client),
                                                       does_client_renew ? kFewRecords : net::kRecordsPerKey)};
  int succeeded = 0;
  const auto count = [&succeeded](const auto& result) { succeeded += result.has_value() ? 1 : 0; };
  for (const auto& stream : streams) start_task(executor, stream->identify(), count);
  ends.run();
  REQUIRE(std::exchange(succeeded, 0) == 2);

  SeededRng rng(1);
  constexpr std::array<std::size_t, 4> kSizes{1, 5 * KiB, 20 * KiB, 200 * KiB};
  std::vector<MixedMessage> messages(kFewRecords * kRenewalRounds + 1);
  for (MixedMessage& message : messages) {
    message.inside = random_text(rng, kSizes[rng.below(kSizes.size())]);
    if (rng.below(2) == 0) message.bypassing = random_text(rng, kSizes[rng.below(kSizes.size())]);
  }
  for (const auto& stream : streams) {
    start_task(executor, send_mixed(*stream, messages), count);
    start_task(executor, expect_mixed(*stream, messages), count);
  }
  ends.run();
  REQUIRE(succeeded == 4);
  CHECK(of_client.received >= kRenewalRounds);
  CHECK(of_server.received >= (does_client_renew ? kRenewalRounds : 0));
  CHECK((of_client.sent != 0) == does_client_renew);
}

TEST_CASE("a server renews its key during downloads, and has the client renew its own after uploads") {
  ServedClient client(TLS1_3_VERSION);
  for (std::size_t i = 0; i <= kFewRecords * kRenewalRounds; ++i) client.download();
  CHECK(client.updates.received == kRenewalRounds);
  for (std::size_t i = 0; i < kFewRecords; ++i) client.upload();
  CHECK(client.updates.sent == 0);
  client.download();
  client.upload();
  CHECK(client.updates.sent == 1);
}

TEST_CASE("a connection with TLS 1.2, which cannot renew keys, continues") {
  ServedClient client(TLS1_2_VERSION);
  for (std::size_t i = 0; i < 2 * kFewRecords; ++i) {
    client.upload();
    client.download();
  }
  CHECK(client.updates.received == 0);
}

}  // namespace gabion::test
