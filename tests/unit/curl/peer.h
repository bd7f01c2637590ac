// A server on loopback that does with each connection what a test tells it to, on a thread of its own, one connection at a time.
#pragma once

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <functional>
#include <string>
#include <thread>

#include "common/check.h"

namespace gabion::test {

class PeerConnection {
 public:
  explicit PeerConnection(int socket) : socket_(socket) {}
  ~PeerConnection() {
    SSL_free(ssl_);
    ::close(socket_);
  }
  // With `client_ca` the client must show a certificate of that file.
  bool start_tls(const std::string& chain, const std::string& key, const std::string& client_ca = "") {
    SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
    SSL_CTX_use_certificate_chain_file(context, chain.c_str());
    SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM);
    if (!client_ca.empty()) {
      SSL_CTX_load_verify_file(context, client_ca.c_str());
      SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    }
    ssl_ = SSL_new(context);
    SSL_CTX_free(context);
    SSL_set_fd(ssl_, socket_);
    return SSL_accept(ssl_) == 1;
  }
  // Each gives less when the client closes first.
  std::string read(std::size_t size) {
    std::string out(size, '\0');
    std::size_t done = 0;
    for (long got = 1; done < size && got > 0; done += got > 0 ? static_cast<std::size_t>(got) : 0) {
      got =
          ssl_ != nullptr ? SSL_read(ssl_, &out[done], static_cast<int>(size - done)) : ::read(socket_, &out[done], size - done);
    }
    out.resize(done);
    return out;
  }
  std::string read_through(std::string_view end = "\r\n\r\n") {
    std::string out;
    for (std::string next = "-"; !next.empty() && !out.ends_with(end); out += next) next = read(1);
    return out;
  }
  bool write(std::string_view text) {
    const long sent = ssl_ != nullptr ? SSL_write(ssl_, text.data(), static_cast<int>(text.size()))
                                      : ::write(socket_, text.data(), text.size());
    return sent == static_cast<long>(text.size());
  }
  void wait_for_close() {
    while (!read(4096).empty()) continue;
  }

 private:
  const int socket_;
  SSL* ssl_ = nullptr;
};

// Outlives the client, whose kept connections would hold up its end.
class Peer {
 public:
  explicit Peer(std::function<void(PeerConnection&)> serve) {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const raw = reinterpret_cast<sockaddr*>(&address);
    GABION_CHECK(::bind(socket_, raw, size) == 0 && ::listen(socket_, 256) == 0 && ::getsockname(socket_, raw, &size) == 0,
                 "a test server listens");
    port = std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this, serve = std::move(serve)] {
      for (int accepted = 0; (accepted = ::accept(socket_, nullptr, nullptr)) >= 0;) {
        ++connections;
        PeerConnection connection(accepted);
        serve(connection);
      }
    });
  }
  ~Peer() {
    stop();
    ::close(socket_);
  }
  // What the thread has written may be read afterwards.
  void stop() {
    ::shutdown(socket_, SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
  }
  std::string url(const std::string& origin = "http://127.0.0.1") const { return origin + ":" + port; }

  std::string port;
  std::atomic<int> connections{0};

 private:
  const int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::thread thread_;
};

}  // namespace gabion::test
