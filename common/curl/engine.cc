#include "common/curl/engine.h"

#include <pthread.h>

#include <utility>

#include "common/net/tls.h"

namespace gabion::curl {
namespace {

constexpr int kBusyPollMilliseconds = 50;  // the precision of time limits and of `stopping`
constexpr int kIdlePollMilliseconds = 3'600'000;
constexpr long kKeptConnections = 64;

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): a task that cannot be resumed must end the process
Engine::~Engine() {
  if (multi_ == nullptr) return;
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wake();
  thread_.join();
  while (!running_.empty()) end(running_.begin()->first, Error(Errc::cancelled, "the client is stopping"));
  lib_->multi_cleanup(multi_);
}

Result<void> Engine::submit(Url url, Request request, bool streamed, std::shared_ptr<Pipe> pipe) {
  const std::lock_guard lock(mutex_);
  if (multi_ == nullptr) {
    TRY(lib_, library());
    multi_ = lib_->multi_init();
    if (multi_ == nullptr) return Error(Errc::exhausted, "out of memory or file descriptors for a request");
    lib_->multi_setopt(multi_, CURLMOPT_MAXCONNECTS, kKeptConnections);
    thread_ = std::thread([this] { run(); });
  }
  submitted_.push_back(
      std::make_unique<Transfer>(*lib_, options_, clock_, std::move(url), std::move(request), streamed, std::move(pipe)));
  wake();
  return {};
}

Result<CURL*> Engine::begin(Transfer& transfer) {
  if (!trust_ && transfer.verifies_certificate()) {
    TRY(trust_, net::make_web_context(options_.ca_file, options_.ca_text));
  }
  TRY(CURL* const easy, transfer.prepare(trust_.get()));
  if (lib_->multi_add_handle(multi_, easy) != CURLM_OK) return Error(Errc::exhausted, "out of memory for a request");
  return easy;
}

void Engine::end(CURL* easy, Result<void> outcome) {
  lib_->multi_remove_handle(multi_, easy);
  running_.extract(easy).mapped()->finish(std::move(outcome));
}

void Engine::run() {
  ::pthread_setname_np(::pthread_self(), "http-out");
  for (;;) {
    std::vector<std::unique_ptr<Transfer>> submitted;
    {
      const std::lock_guard lock(mutex_);
      if (ending_) return;
      submitted.swap(submitted_);
    }
    for (std::unique_ptr<Transfer>& transfer : submitted) {
      if (const auto easy = begin(*transfer))
        running_.emplace(*easy, std::move(transfer));
      else
        transfer->finish(easy.error());
    }
    int count = 0;
    const bool broken = lib_->multi_perform(multi_, &count) != CURLM_OK;
    while (const CURLMsg* const message = lib_->multi_info_read(multi_, &count)) {
      end(message->easy_handle, running_.at(message->easy_handle)->outcome_of(message->data.result));
    }
    for (auto next = running_.begin(); next != running_.end();) {
      const auto& [easy, transfer] = *next++;
      Result<void> going = broken ? Error(Errc::exhausted, "libcurl is out of resources") : transfer->attend();
      if (!going) end(easy, std::move(going));
    }
    lib_->multi_poll(multi_, nullptr, 0, running_.empty() ? kIdlePollMilliseconds : kBusyPollMilliseconds, nullptr);
  }
}

}  // namespace gabion::curl
