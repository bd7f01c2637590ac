#include "gateway/audit/refusals.h"

#include <fmt/format.h>

#include <utility>

namespace gabion::gateway::audit {
namespace {

constexpr std::size_t kKindsMax = 32;
constexpr Duration kSummedFor = std::chrono::seconds(1);

}  // namespace

void Refusals::note(const Event& event) {
  const std::string_view host = event.source.substr(0, event.source.rfind(':'));
  std::string alike = fmt::format("{} {} {} {}", event.type, event.error, host, event.access_key);
  const std::lock_guard lock(mutex_);
  auto found = kinds_.find(alike);
  const bool is_one_of_many = found == kinds_.end() && kinds_.size() >= kKindsMax;
  if (is_one_of_many) alike = fmt::format("{} {}", event.type, event.error);
  Kind& kind = found != kinds_.end() ? found->second : kinds_[std::move(alike)];
  if (kind.count++ != 0) return;
  kind.type = event.type;
  kind.error = event.error;
  kind.status = event.status;
  if (is_one_of_many) return;
  kind.source = event.source;
  kind.access_key = event.access_key;
  kind.path = event.path;
  kind.detail = event.detail;
}

void Refusals::tell() {
  std::map<std::string, Kind> kinds;
  {
    const std::lock_guard lock(mutex_);
    kinds.swap(kinds_);
  }
  for (const auto& [alike, kind] : kinds) {
    Event event;
    event.type = kind.type;
    event.source = kind.source;
    event.access_key = kind.access_key;
    event.path = kind.path;
    event.detail = kind.detail;
    event.error = kind.error;
    event.status = kind.status;
    event.count = kind.count == 1 ? 0 : kind.count;
    trail_.record(event);
  }
}

task<void> Refusals::run() {
  while (!stopping_) {
    co_await stopping_.sleep(clock_, kSummedFor);
    tell();
  }
}

task<void> Refusals::stop() {
  stopping_.set();
  co_await gate_.close();
  tell();
}

}  // namespace gabion::gateway::audit
