// Engine is the thread of a Client, with libcurl's multi handle and its kept connections. For common/curl alone. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "common/curl/transfer.h"

namespace gabion::curl {

class Engine {
 public:
  Engine(Clock& clock, Options options) : clock_(clock), options_(std::move(options)) {}
  ~Engine();

  // The outcome arrives in the pipe. See Transfer for the arguments.
  Result<void> submit(Url url, Request request, bool streamed, std::shared_ptr<Pipe> pipe);
  // A pipe has changed. Only after a successful submit().
  void wake() { lib_->multi_wakeup(multi_); }

 private:
  void run();
  Result<CURL*> begin(Transfer& transfer);
  void end(CURL* easy, Result<void> outcome);

  Clock& clock_;
  const Options options_;
  const Library* lib_ = nullptr;  // set once, like the next two
  CURLM* multi_ = nullptr;
  std::thread thread_;

  std::mutex mutex_;  // guards the next two
  std::vector<std::unique_ptr<Transfer>> submitted_;
  bool ending_ = false;

  // On the thread.
  std::map<CURL*, std::unique_ptr<Transfer>> running_;
  std::shared_ptr<ssl_ctx_st> trust_;  // made for the first request that needs it
};

}  // namespace gabion::curl
