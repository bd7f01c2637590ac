#include "gateway/http/response_budget.h"

#include <algorithm>

namespace gabion::gateway::http {
namespace {

// How many times what it leaves free a party may hold. The further a request has come, the more it costs to refuse it.
constexpr std::size_t times_free(ResponseUse use) {
  switch (use) {
    case ResponseUse::estimate: return 1;
    case ResponseUse::page: return 2;
    case ResponseUse::built: break;
  }
  return 3;
}

// Nothing wakes a waiter when an upload or download returns memory, or when its tenant's clients stall.
constexpr Duration kRoomCheckInterval = std::chrono::milliseconds(250);
// After a failed trial. Otherwise each request of a flood would be built only to be dropped.
constexpr Duration kTrialPause = std::chrono::milliseconds(250);

}  // namespace

// A place in a party's queue, which ends however its task does. A request that has begun its work goes first, as the others may
// be waiting for the memory that it holds.
class ResponseBudget::Waiter {
 public:
  Waiter(ResponseBudget& budget, const ResponseAccount& account, bool has_begun) : budget_(budget) {
    const std::lock_guard lock(budget_.mutex_);
    party_ = &budget_.party_of(account);
    place_ = party_->waiters.insert(has_begun ? party_->waiters.begin() : party_->waiters.end(), event);
    budget_.waiting_.insert(party_);
  }
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  ~Waiter() {
    const std::lock_guard lock(budget_.mutex_);
    party_->waiters.erase(place_);
    if (party_->waiters.empty()) {
      budget_.waiting_.erase(party_);
    } else {
      party_->waiters.front()->set();
    }
  }

  bool is_first() const { return place_ == party_->waiters.begin(); }  // the caller holds the lock

  const std::shared_ptr<Event> event = std::make_shared<Event>();

 private:
  ResponseBudget& budget_;
  Party* party_ = nullptr;
  std::list<std::shared_ptr<Event>>::iterator place_;
};

void ResponseBudget::register_in(MetricsRegistry& registry) const {
  registry.add("gabion_http_responses_refused_total", "Listings and other large responses refused for lack of memory.", "",
               refused_);
}

ResponseBudget::Party& ResponseBudget::party_of(const ResponseAccount& account) {
  if (account.party_ != nullptr) return *account.party_;
  const bool is_tenant = account.sender_ == ResponseAccount::Sender::tenant;
  Party& party = parties_[{account.sender_, is_tenant ? account.tenant_ : std::string()}];
  party.has_reserve = !is_tenant;
  return party;
}

// A response that is larger than a tenant's share counts as that share. It can then be served, but only one at a time.
std::size_t ResponseBudget::counted(std::size_t bytes) const { return std::min(bytes, whole_.capacity / 4); }

std::size_t ResponseBudget::room() const {
  const std::size_t for_data = std::min(whole_.used() - used_, whole_.capacity);
  return std::clamp(whole_.capacity - for_data, whole_.capacity / 8, whole_.capacity / 2);
}

bool ResponseBudget::take_if_room(Party& party, ResponseAccount& account, std::size_t bytes, ResponseUse use) {
  const std::size_t own = counted(account.bytes_), growth = counted(account.bytes_ + bytes) - own;
  const std::size_t all = room(), free = all - std::min(all, used_ + growth), held = party.held + growth;
  const bool is_alone = party.held == own;
  const bool fits = growth == 0 || (party.has_reserve && held <= whole_.capacity / 8) ||
                    held <= free * times_free(is_alone ? ResponseUse::built : use);
  if (fits) set_bytes(party, account, account.bytes_ + bytes);
  return fits;
}

bool ResponseBudget::take_for_trial(Party& party, ResponseAccount& account, std::size_t bytes) {
  if (party.trial != nullptr || party.trial_failed > clock_.now() - kTrialPause) return false;
  party.trial = &account;
  set_bytes(party, account, account.bytes_ + bytes);
  return true;
}

void ResponseBudget::set_bytes(Party& party, ResponseAccount& account, std::size_t bytes) {
  const std::size_t before = counted(account.bytes_), after = counted(bytes);
  account.bytes_ = bytes;
  account.party_ = bytes == 0 ? nullptr : &party;
  party.held = party.held - before + after;
  used_ = used_ - before + after;
  whole_.count(used_);
  if (bytes == 0 && party.trial == &account) {
    party.trial = nullptr;
    party.trial_failed = std::min(party.trial_failed, clock_.now());
  }
  if (!account.is_sending_) return;
  party.sending = party.sending - before + after;
  party.sending_changed = clock_.now();
}

bool ResponseBudget::try_take(ResponseAccount& account, std::size_t bytes, ResponseUse use) {
  const std::lock_guard lock(mutex_);
  Party& party = party_of(account);
  const bool is_estimate = use == ResponseUse::estimate;
  if ((!is_estimate || party.waiters.empty()) && take_if_room(party, account, bytes, use)) return true;
  if (is_estimate) return take_for_trial(party, account, bytes);
  party.trial_failed = std::max(party.trial_failed, clock_.now());
  if (use == ResponseUse::built) refused_.add();
  return false;
}

task<Result<void>> ResponseBudget::take(ResponseAccount& account, std::size_t bytes, ResponseUse use) {
  const Executor executor = co_await asio::this_coro::executor;
  const TimePoint began = clock_.now(), deadline = began + timeout_;
  const ResponseUse rank = account.bytes_ != 0 ? ResponseUse::built : use;
  const Waiter waiter(*this, account, rank != ResponseUse::estimate);
  for (;;) {
    const TimePoint now = clock_.now();
    bool is_first = false;
    {
      const std::lock_guard lock(mutex_);
      Party& party = party_of(account);
      is_first = waiter.is_first();
      const bool may_try = use == ResponseUse::estimate && began >= party.trial_failed;
      if (is_first && (take_if_room(party, account, bytes, rank) || (may_try && take_for_trial(party, account, bytes)))) {
        co_return Result<void>();
      }
      const bool is_stalled = party.sending > party.held / 2 && now - party.sending_changed >= kStallTime;
      if (now >= deadline || (is_first && is_stalled && !may_try)) break;
    }
    alarms_.at(executor, is_first ? std::min(deadline, now + kRoomCheckInterval) : deadline, waiter.event);
    co_await waiter.event->wait();
  }
  refused_.add();
  co_return Error(Errc::exhausted, kNoResponseMemory);
}

void ResponseBudget::give_back(ResponseAccount& account, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  set_bytes(*account.party_, account, account.bytes_ - bytes);
  for (const Party* party : waiting_) party->waiters.front()->set();
}

void ResponseBudget::begin_sending(ResponseAccount& account) {
  const std::lock_guard lock(mutex_);
  Party& party = *account.party_;
  if (!account.is_sending_) party.sending += counted(account.bytes_);
  party.sending_changed = clock_.now();
  if (party.trial == &account) party.trial_failed = TimePoint::max();
}

}  // namespace gabion::gateway::http
