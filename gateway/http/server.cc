#include "gateway/http/server.h"

#include <algorithm>

#include "common/log.h"
#include "common/net/deadline_sweeper.h"
#include "common/net/tcp.h"
#include "common/net/tls.h"
#include "gateway/http/response_head.h"
#include "gateway/http/session.h"

namespace gabion::gateway::http {
namespace {

constexpr Refusal kNoRoom{503, "SlowDown", "Please reduce your request rate."};
constexpr Duration kBusyTime = std::chrono::seconds(2);
// A connection changes the thread when its own has so many more than the idlest: moving costs a little,
// imbalance a lot.
constexpr std::size_t kImbalance = 2;
constexpr Duration kDrainPoll = std::chrono::milliseconds(20);
constexpr std::size_t kDrawn = 64;
constexpr Duration kAcceptPause = std::chrono::milliseconds(2);

std::string no_room(SessionHost& host) {
  const std::string request_id;
  const std::string body = error_document(kNoRoom.code, kNoRoom.message, request_id, host.host_id());
  const std::string headers = "Retry-After: 1\r\nContent-Type: application/xml\r\n" + host.fixed_headers();
  ResponseHead head;
  head.status = kNoRoom.status;
  head.date = host.date();
  head.host_id = host.host_id();
  head.headers = headers;
  head.content_length = body.size();
  head.connection = "close";
  std::string out;
  append_head(out, head);
  return out + body;
}

}  // namespace

// Used on its own thread only, apart from `count`.
struct HttpServer::Thread {
  Thread(Executor e, Clock& clock, Rng& rng, Handler& handler, const ServerOptions& options,
         HttpMetrics& metrics, Proxies& proxies)
      : executor(std::move(e)),
        host(clock, rng, handler, options.limits, metrics, options.fixed_headers, options.on_refusal, &proxies,
             options.reserve_memory, options.responses),
        sweeper(clock, options.sweep_interval) {
    if (options.tls) tls.emplace(*options.tls);
  }
  const Executor executor;
  SessionHost host;
  net::DeadlineSweeper sweeper;
  std::optional<net::ThreadTls> tls;
  std::unique_ptr<net::Listener> listener;
  std::vector<Session*> sessions;  // in no order
  std::atomic<std::size_t> count{0};
};

HttpServer::HttpServer(std::vector<Executor> threads, Clock& clock, Rng& rng, Handler& handler,
                       ServerOptions options, HttpMetrics& metrics)
    : clock_(clock), options_(std::move(options)), metrics_(metrics), proxies_(options_.proxies, clock) {
  GABION_CHECK(!threads.empty(), "a server needs a thread");
  for (Executor& executor : threads) {
    threads_.push_back(std::make_unique<Thread>(std::move(executor), clock, rng, handler, options_, metrics, proxies_));
  }
  metrics_.connections_max.set(static_cast<std::int64_t>(options_.max_connections));
}

HttpServer::~HttpServer() = default;

Result<std::uint16_t> HttpServer::start() {
  net::ListenAddress address = options_.address;
  TRY(address.port, net::claim_port(address));
  for (auto& thread : threads_) {
    TRY(thread->listener, net::Listener::open(thread->executor, clock_, address));
  }
  for (auto& thread : threads_) {
    spawn(thread->executor, loops_, "deadline sweeper", thread->sweeper.run());
    spawn(thread->executor, loops_, "http listener", accept_loop(*thread));
  }
  return address.port;
}

task<void> HttpServer::accept_loop(Thread& thread) {
  for (;;) {
    while (!stopping_ && connections_.load() >= options_.max_connections + options_.max_closing) {
      co_await clock_.sleep(kAcceptPause);
    }
    auto socket = co_await thread.listener->accept();
    if (socket) {
      metrics_.accepted.add();
      dispatch(thread, std::move(*socket));
      continue;
    }
    if (stopping_) co_return;
    // Nothing that accept() reports here is expected; a server that stops accepting quietly would be worse.
    LOG(error, "http", "accept failed", field("error", socket.error().message));
    co_await clock_.sleep(std::chrono::seconds(1));
  }
}

HttpServer::Thread& HttpServer::choose(Thread& home) {
  const auto idlest = std::min_element(threads_.begin(), threads_.end(), [](const auto& a, const auto& b) {
    return a->count.load() < b->count.load();
  });
  return home.count.load() < (*idlest)->count.load() + kImbalance ? home : **idlest;
}

void HttpServer::dispatch(Thread& home, net::SocketHandle socket) {
  Thread& thread = choose(home);
  thread.count.fetch_add(1);
  connections_.fetch_add(1);
  if (spawn(thread.executor, sessions_, "http session", serve(thread, std::move(socket)))) return;
  connections_.fetch_sub(1);
  thread.count.fetch_sub(1);
}

// Telling a client why it is closed can take seconds. Only half of max_closing may do that, so that accepting never stalls.
bool HttpServer::may_close_gracefully() const {
  const std::ptrdiff_t closing = static_cast<std::ptrdiff_t>(connections_.load()) - seated_.load();
  return closing <= static_cast<std::ptrdiff_t>(options_.max_closing / 2);
}

task<bool> HttpServer::make_room(Thread& home, const Shares::Share& newcomer) {
  const std::size_t held = newcomer.held();
  bool done = co_await displace_one(home, held);
  for (std::size_t i = 0; !done && i < threads_.size(); ++i) {
    Thread& other = *threads_[i];
    if (&other != &home) done = co_await run_on(other.executor, displace_one(other, held));
  }
  co_return done;
}

// Whoever has many connections is among a few that are drawn, so there is no need to look at all.
task<bool> HttpServer::displace_one(Thread& thread, std::size_t held_by_newcomer) {
  Session* chosen = nullptr;
  Rank highest;
  const std::size_t count = thread.sessions.size();
  for (std::size_t i = 0; i < std::min(count, kDrawn); ++i) {
    Session* const session = thread.sessions[count <= kDrawn ? i : thread.host.next_trace() % count];
    const auto standing = session->standing();
    const auto rank = standing ? rank_of(*standing, held_by_newcomer, options_.idle_kept) : std::nullopt;
    if (!rank || (chosen != nullptr && *rank <= highest)) continue;
    chosen = session;
    highest = *rank;
  }
  if (chosen == nullptr) co_return false;
  chosen->give_way();
  if (!may_close_gracefully()) chosen->abort();
  seated_.fetch_sub(1);
  co_return true;
}

task<void> HttpServer::run_session(Thread& thread, std::unique_ptr<net::ByteStream> stream, Shares::Share& share) {
  Session session(thread.host, std::move(stream));
  session.set_share(&share);
  thread.sessions.push_back(&session);
  if (stopping_) session.drain();
  co_await session.run();
  *std::find(thread.sessions.begin(), thread.sessions.end(), &session) = thread.sessions.back();
  thread.sessions.pop_back();
  if (!session.gives_way()) seated_.fetch_sub(1);
}

task<void> HttpServer::turn_away(Thread& thread, std::unique_ptr<net::ByteStream> stream) {
  metrics_.rejected.add();
  thread.host.tell_refusal(stream->peer_address(), kNoRoom);
  // A handshake would cost more than the answer is worth, and in a flood so would the answer.
  if (!thread.tls && may_close_gracefully()) {
    stream->set_deadline(clock_.now() + kBusyTime);
    const std::string answer = no_room(thread.host);
    const ByteView piece = as_bytes(answer);
    if (co_await stream->write_all({&piece, 1})) co_await stream->close();
  }
}

task<void> HttpServer::serve(Thread& thread, net::SocketHandle socket) {
  Shares::Share share(shares_, socket.peer());
  bool admitted = seated_.fetch_add(1) < static_cast<std::ptrdiff_t>(options_.max_connections);
  if (!admitted) admitted = co_await make_room(thread, share);
  if (!admitted) seated_.fetch_sub(1);
  metrics_.connections.add(1);
  std::unique_ptr<net::ByteStream> stream;
  if (thread.tls) {
    stream = net::make_tls_stream(thread.executor, thread.sweeper, *thread.tls, std::move(socket));
  } else {
    stream = net::make_tcp_stream(thread.executor, thread.sweeper, std::move(socket));
  }
  if (admitted) co_await run_session(thread, std::move(stream), share);
  else co_await turn_away(thread, std::move(stream));
  connections_.fetch_sub(1);
  metrics_.connections.add(-1);
  thread.count.fetch_sub(1);
}

// --- Stopping ---

task<void> HttpServer::drain(Thread& thread) {
  if (thread.listener) thread.listener->close();  // not there when start() has failed
  for (Session* session : thread.sessions) session->drain();
  co_return;
}

task<void> HttpServer::drop(Thread& thread) {
  for (Session* session : thread.sessions) session->abort();
  co_return;
}

task<void> HttpServer::wait_for_sessions(Duration grace) {
  const TimePoint deadline = clock_.now() + grace;
  while (connections_.load() != 0 && clock_.now() < deadline) {
    co_await clock_.sleep(std::min<Duration>(kDrainPoll, deadline - clock_.now()));
  }
}

task<void> HttpServer::stop(Duration grace) {
  stopping_.store(true);
  for (auto& thread : threads_) co_await run_on(thread->executor, drain(*thread));
  co_await wait_for_sessions(grace);
  if (connections_.load() != 0)
    LOG(warn, "http", "aborting unfinished requests", field("connections", connections_.load()));
  for (auto& thread : threads_) co_await run_on(thread->executor, drop(*thread));
  co_await sessions_.close();
  for (auto& thread : threads_) {
    Thread* t = thread.get();
    co_await offload(t->executor, [t] { t->sweeper.stop(); });
  }
  co_await loops_.close();
}

}  // namespace gabion::gateway::http
