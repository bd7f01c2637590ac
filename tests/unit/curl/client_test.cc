// Requests over real sockets to a server that says what it is told to.
#include "common/curl/client.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "tests/support/helpers/certificate.h"
#include "tests/support/helpers/run.h"
#include "tests/support/helpers/temp_dir.h"
#include "tests/unit/curl/peer.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;
using Catch::Matchers::ContainsSubstring;
using curl::Options;
using curl::Request;
using curl::Response;

constexpr std::string_view kFine = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";
RealClock real_clock;

Request to(std::string url, std::string method = "GET") {
  Request request;
  request.url = std::move(url);
  request.method = std::move(method);
  return request;
}

Result<Response> fetch(Request request, Options options = Options()) {
  curl::Client client(real_clock, std::move(options));
  return run(client.fetch(std::move(request)));
}

Result<Response> answered_by(const std::string& text, std::string method = "GET") {
  const Peer peer([&](PeerConnection& client) {
    client.read_through();
    client.write(text);
  });
  Request request = to(peer.url(), std::move(method));
  request.response_max = 10;
  return fetch(std::move(request));
}

// `pieces` of 64 KiB, then the end or an error.
struct Source {
  task<Result<Bytes>> next() {
    if (given == pieces) co_return end;
    ++given;
    if (pause != 0s) co_await real_clock.sleep(pause);
    co_return Bytes::copy_of(std::string(64 * KiB, static_cast<char>('a' + given % 26)));
  }
  Request put(const std::string& url, std::optional<std::uint64_t> length) {
    Request request = to(url, "PUT");
    request.source = [this] { return next(); };
    request.source_length = length;
    return request;
  }
  std::size_t pieces = 0, given = 0;
  Duration pause{};
  Result<Bytes> end = Bytes();
};

TEST_CASE("a request is sent as it is given, and requests share a connection") {
  std::string heard;
  Peer peer([&](PeerConnection& client) {
    heard += client.read_through("lines");
    client.write(kFine);
    heard += client.read_through();
    client.write(kFine);
  });
  curl::Client client(real_clock, Options());
  Request request = to(peer.url() + "/a/../b//%2e?x=%20&y", "POST");
  request.headers = {{"Authorization", "Bearer x"}, {"X-Empty", ""}};
  request.body = "lines";
  CHECK(run(client.fetch(request)).value().body == "{}");
  CHECK(run(client.fetch(to(peer.url() + "/k", "DELETE"))).value().status == 200);
  peer.stop();
  const std::string common = " HTTP/1.1\r\nHost: 127.0.0.1:" + peer.port + "\r\nUser-Agent: Gabion\r\n";
  CHECK(heard == "POST /a/../b//%2e?x=%20&y" + common + "Authorization: Bearer x\r\nX-Empty:\r\nContent-Length: 5\r\n\r\nlines" +
                     "DELETE /k" + common + "\r\n");
  CHECK(peer.connections == 1);
}

TEST_CASE("a request is repeated when a kept connection turns out to be closed") {
  const Peer peer([](PeerConnection& client) {
    if (client.read_through("body").ends_with("body")) client.write(kFine);
    client.read_through("body");
  });
  curl::Client client(real_clock, Options());
  Request request = to(peer.url(), "PUT");
  request.body = "body";
  CHECK(run(client.fetch(request)).has_value());
  CHECK(run(client.fetch(request)).has_value());
  CHECK(peer.connections == 2);
}

TEST_CASE("malformed requests are not sent") {
  const Peer peer([](PeerConnection&) {});
  for (const std::string& url : {peer.url("ftp://127.0.0.1"), peer.url("http://a:b@127.0.0.1"), peer.url("127.0.0.1"),
                                 peer.url() + "/a b", peer.url() + "/\r\nX: y", peer.url() + std::string("/a\0b", 4)}) {
    CAPTURE(url);
    CHECK(fetch(to(url)).error().code == Errc::invalid);
  }
  Request request = to(peer.url());
  request.headers = {{"A", "b\r\nC: d"}};
  CHECK(fetch(request).error().code == Errc::invalid);
  CHECK(fetch(to(peer.url(), "GET /x")).error().code == Errc::invalid);
  CHECK(peer.connections == 0);
}

TEST_CASE("a response is whole however it is framed, or it is an error") {
  CHECK(answered_by("HTTP/1.0 200 OK\r\n\r\n{}").value().body == "{}");
  CHECK(answered_by("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\nA: b\r\n\r\n").value().body ==
        "{}");
  CHECK(answered_by("HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n{}").value().body == "{}");
  CHECK(answered_by("HTTP/1.1 200 OK\r\nContent-Length: 700\r\n\r\n", "HEAD").value().get("content-length") == "700");
  const auto last =
      answered_by("HTTP/1.1 103 Early Hints\r\nA: b\r\n\r\nHTTP/1.1 404 Not Found\r\nReplay-Nonce:  n \r\n\r\n").value();
  CHECK(last.status == 404);
  CHECK(last.get("replay-nonce") == "n");
  CHECK(last.get("a").empty());
  for (const char* wrong :
       {"", "HTTP/1.1 200 OK\r\n", "220 mail.example ESMTP\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n{}",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n"}) {
    CAPTURE(wrong);
    CHECK(answered_by(wrong).error().code == Errc::unavailable);
  }
  CHECK(answered_by("HTTP/1.1 200 OK\r\n\r\n01234567890").error().code == Errc::too_large);
  std::string endless = "HTTP/1.1 200 OK\r\n";
  while (endless.size() < 200 * KiB) endless += "A: b\r\n";
  CHECK(answered_by(endless + "\r\n").error().code == Errc::too_large);
}

TEST_CASE("a server that is away or silent is named, and left in time or when nobody waits any more") {
  Peer gone([](PeerConnection&) {});
  gone.stop();
  CHECK_THAT(fetch(to(gone.url())).error().message, ContainsSubstring(gone.port + ": Connection refused"));
  const Peer silent([](PeerConnection& client) { client.wait_for_close(); });
  Request request = to(silent.url());
  request.time = 100ms;
  CHECK(fetch(request).error().code == Errc::deadline);
  Options impatient;
  impatient.stall_time = 100ms;
  CHECK_THAT(fetch(to(silent.url()), impatient).error().message, ContainsSubstring("has been silent for 0.1 s"));
  request.time = 1h;
  request.stopping = [] { return true; };
  CHECK(fetch(request).error().code == Errc::cancelled);
}

TEST_CASE("a large response waits for its reader, and stops when the reader goes") {
  constexpr std::size_t kMiB = 200;
  std::atomic<std::size_t> written{0};
  const Peer peer([&](PeerConnection& client) {
    client.read_through();
    client.write("HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(kMiB * MiB) + "\r\n\r\n");
    for (written = 0; written < kMiB && client.write(std::string(MiB, static_cast<char>(written)));) ++written;
  });
  curl::Client client(real_clock, Options());
  auto stream = run(client.open(to(peer.url()))).value();
  std::this_thread::sleep_for(300ms);
  CHECK(written < kMiB / 2);
  stream.reset();
  stream = run(client.open(to(peer.url()))).value();
  std::size_t read = 0, wrong = 0;
  for (Bytes piece; !(piece = run(stream->read()).value()).empty(); read += piece.size()) {
    wrong += piece.size() > 2 * MiB || piece.text().front() != static_cast<char>(read / MiB) ? 1 : 0;
  }
  CHECK(read == kMiB * MiB);
  CHECK(wrong == 0);
}

TEST_CASE("a body is pulled as it is sent, and a slow source is no stall") {
  std::string head, body;
  Peer peer([&](PeerConnection& client) {
    head = client.read_through();
    body = head.find("chunked") != std::string::npos ? client.read_through("\r\n0\r\n\r\n") : client.read(100 * 64 * KiB);
    client.write(kFine);
  });
  Source large{100};
  CHECK(fetch(large.put(peer.url(), 100 * 64 * KiB)).has_value());
  peer.stop();
  CHECK(head.find("Expect") == std::string::npos);
  REQUIRE(body.size() == 100 * 64 * KiB);
  CHECK(body.back() == 'a' + 100 % 26);

  const Peer chunked([](PeerConnection& client) {
    client.read(64 * KiB);  // read_through() makes a system call per byte, which on a busy machine is a real stall
    if (client.read_through("\r\n0\r\n\r\n").ends_with("\r\n0\r\n\r\n")) client.write(kFine);
  });
  Source slow{1, 0, 2500ms};
  Options impatient;
  impatient.stall_time = 2s;
  CHECK(fetch(slow.put(chunked.url(), std::nullopt), impatient).has_value());
}

TEST_CASE("a server never gets a whole body from a source that fails or has another length") {
  std::atomic<int> whole{0};
  Peer peer([&](PeerConnection& client) {
    client.read_through();
    whole += client.read(128 * KiB).size() == 128 * KiB ? 1 : 0;
  });
  Source failing{2};
  failing.end = Error(Errc::corrupt, "the checksum differs");
  CHECK(fetch(failing.put(peer.url(), 128 * KiB)).error().message == "the checksum differs");
  for (const std::size_t pieces : {1, 3}) {
    Source other{pieces};
    CHECK(fetch(other.put(peer.url(), 128 * KiB)).error().code == Errc::invalid);
  }
  peer.stop();
  CHECK(whole == 0);
}

TEST_CASE("a refusal during an upload is delivered, and ends the upload") {
  const Peer peer([](PeerConnection& client) {
    client.read_through();
    client.write("HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno");
    client.wait_for_close();
  });
  for (const Duration pause : {0ms, 200ms}) {
    Source endless{1'000'000, 0, pause};
    Request request = endless.put(peer.url(), 1'000'000ull * 64 * KiB);
    request.time = 30s;
    const auto response = fetch(std::move(request)).value();
    CHECK(response.status == 403);
    CHECK(response.body == "no");
    CHECK(endless.given < 10'000);
  }
}

TEST_CASE("many requests go at once") {
  const Peer peer([](PeerConnection& client) {
    const std::string head = client.read_through();
    client.write("HTTP/1.0 200 OK\r\n\r\n" + head.substr(5, head.find(" HTTP") - 5));
  });
  curl::Client client(real_clock, Options());
  std::vector<task<Result<Response>>> all;
  all.reserve(100);
  for (int i = 0; i < 100; ++i) all.push_back(client.fetch(to(peer.url() + "/" + std::to_string(i))));
  const auto responses = run(gather(std::move(all)));
  for (std::size_t i = 0; i < responses.size(); ++i) CHECK(responses[i].value().body == std::to_string(i));
}

TEST_CASE("redirects are followed only when asked for, and without credentials") {
  const Peer second([](PeerConnection& client) { client.write("HTTP/1.0 200 OK\r\n\r\n" + client.read_through("body")); });
  const Peer first([&](PeerConnection& client) {
    const bool is_moved = client.read_through("body").starts_with("POST /moved");
    client.write("HTTP/1.0 307 Elsewhere\r\nLocation: " + (is_moved ? second.url() : "") + "/moved\r\n\r\n");
  });
  Request request = to(first.url(), "POST");
  request.body = "body";
  request.headers = {{"Authorization", "secret"}, {"X-Other", "kept"}};
  CHECK(fetch(request).value().status == 307);
  request.redirects = 1;
  CHECK(fetch(request).value().status == 307);
  request.redirects = 2;
  const std::string arrived = fetch(request).value().body;
  CHECK_THAT(arrived, ContainsSubstring("POST /moved") && ContainsSubstring("kept") && !ContainsSubstring("secret"));
}

TEST_CASE("this machine is out of reach of the internet, also over a connection that is open") {
  const Peer peer([](PeerConnection& client) {
    while (!client.read_through().empty()) client.write(kFine);
  });
  curl::Client client(real_clock, Options());
  for (const char* origin : {"http://127.0.0.1", "http://localhost", "http://2130706433"}) {
    if (peer.connections == 0) REQUIRE(run(client.fetch(to(peer.url(origin)))).has_value());
    Request request = to(peer.url(origin));
    request.reach = net::Reach::internet;
    CHECK(run(client.fetch(request)).error().code == Errc::denied);
  }
}

struct Certified {
  explicit Certified(const std::string& name) { write_certificate(name, chain, key); }
  const TempDir dir;
  const std::string chain = dir.path() + "/chain.pem", key = dir.path() + "/key.pem";
};

TEST_CASE("over https a server must show a certificate for its name, from a trusted authority") {
  const Certified server("localhost");
  const Peer peer([&](PeerConnection& client) {
    if (client.start_tls(server.chain, server.key) && !client.read_through().empty()) client.write(kFine);
  });
  Options by_file, by_text, insecure;
  by_file.ca_file = server.chain;
  std::ifstream in(server.chain);
  by_text.ca_text.assign(std::istreambuf_iterator<char>(in), {});
  insecure.insecure = true;
  CHECK(fetch(to(peer.url("https://localhost")), by_file).value().body == "{}");
  CHECK(fetch(to(peer.url("https://localhost")), by_text).value().body == "{}");
  CHECK(fetch(to(peer.url("https://127.0.0.1")), insecure).value().body == "{}");
  CHECK(fetch(to(peer.url("https://127.0.0.1")), by_file).error().code == Errc::denied);
  CHECK(fetch(to(peer.url("https://localhost"))).error().code == Errc::denied);
  by_file.ca_file = server.key;
  CHECK_THAT(curl::check(by_file).error().message, ContainsSubstring(server.key));
  CHECK(fetch(to(peer.url("https://localhost")), by_file).error().code == Errc::invalid);
}

TEST_CASE("a client shows its certificate") {
  const Certified server("localhost"), own("node");
  const Peer peer([&](PeerConnection& client) {
    if (client.start_tls(server.chain, server.key, own.chain) && !client.read_through().empty()) client.write(kFine);
  });
  Options options;
  options.ca_file = server.chain;
  CHECK(fetch(to(peer.url("https://localhost")), options).has_error());
  options.certificate_file = own.chain;
  options.key_file = own.key;
  CHECK(fetch(to(peer.url("https://localhost")), options).value().body == "{}");
  options.key_file = server.key;
  CHECK_THAT(curl::check(options).error().message, ContainsSubstring(server.key));
}

TEST_CASE("https goes through HTTPS_PROXY, except where it must not") {
  const Certified server("localhost");
  const auto serve = [&](PeerConnection& client, const std::string& name) {
    if (client.start_tls(server.chain, server.key) && !client.read_through().empty()) {
      client.write("HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(name.size()) + "\r\n\r\n" + name);
    }
  };
  const Peer direct([&](PeerConnection& client) { serve(client, "direct"); });
  const Peer proxy([&](PeerConnection& client) {
    if (client.read_through().starts_with("CONNECT ")) client.write("HTTP/1.1 200 Connected\r\n\r\n");
    serve(client, "proxy");
  });
  for (const char* name : {"https_proxy", "no_proxy", "NO_PROXY"}) ::unsetenv(name);
  ::setenv("HTTPS_PROXY", proxy.url().c_str(), 1);
  Options options;
  options.insecure = true;
  // Not a name of loopback, but Linux connects it there.
  Request request = to(direct.url("https://0.0.0.0"));
  CHECK(fetch(request, options).value().body == "proxy");
  CHECK(fetch(to(direct.url("https://localhost")), options).value().body == "direct");
  Request guarded = request;
  guarded.reach = net::Reach::internet;
  CHECK(fetch(guarded, options).error().code == Errc::denied);
  options.use_proxy = false;
  CHECK(fetch(request, options).value().body == "direct");
  options.use_proxy = true;
  ::setenv("NO_PROXY", "example.com,0.0.0.0", 1);
  CHECK(fetch(request, options).value().body == "direct");
  ::unsetenv("HTTPS_PROXY");
  CHECK(proxy.connections == 1);
}

}  // namespace
}  // namespace gabion::test
