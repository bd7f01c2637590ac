#include "gateway/http/response_memory.h"

#include <algorithm>

#include "gateway/http/response_budget.h"

namespace gabion::gateway::http {

void ResponseAccount::begin_sending() {
  if (bytes_ != 0) budget_->begin_sending(*this);
  is_sending_ = true;
}

bool ResponseHold::resize(std::size_t bytes, ResponseUse use) {
  if (account_ == nullptr || account_->budget_ == nullptr) return true;
  // The request's other holds were taken for what it builds.
  if (use == ResponseUse::built) bytes -= std::min(bytes, account_->bytes_ - bytes_);
  if (bytes <= kUncountedResponseBytes) bytes = 0;
  if (bytes < bytes_) account_->budget_->give_back(*account_, bytes_ - bytes);
  if (bytes > bytes_ && !account_->budget_->try_take(*account_, bytes - bytes_, use)) return false;
  bytes_ = bytes;
  return true;
}

task<Result<void>> ResponseHold::wait_to_grow(std::size_t bytes, ResponseUse use) {
  if (resize(bytes, use)) co_return Result<void>();
  const std::size_t growth = bytes - bytes_;
  CO_CHECK(co_await account_->budget_->take(*account_, growth, use));
  bytes_ += growth;
  co_return Result<void>();
}

}  // namespace gabion::gateway::http
