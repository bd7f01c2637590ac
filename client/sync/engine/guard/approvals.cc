#include "client/sync/engine/guard/approvals.h"

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kFingerprintSize = 4;
constexpr std::size_t kApprovedMax = 150'000;
constexpr Duration kExchangeInterval = std::chrono::seconds(10);

void add_fingerprints(Store& store, Queue queue, std::vector<std::string>& fingerprints) {
  constexpr std::size_t kPage = 1000;
  for (auto page = store.queued(queue, 0, kPage); !page.empty(); page = store.queued(queue, page.back()->key, kPage)) {
    for (const ItemPtr& item : page) {
      if (fingerprints.size() == kApprovedMax) return;
      if (!is_reverted(*item)) fingerprints.push_back(sha256(as_bytes(item->id)).substr(0, kFingerprintSize));
    }
  }
}

std::vector<std::string> fingerprints_in(std::string_view approval) {
  std::vector<std::string> fingerprints;
  for (; approval.size() >= kFingerprintSize; approval.remove_prefix(kFingerprintSize)) {
    fingerprints.emplace_back(approval.substr(0, kFingerprintSize));
  }
  return fingerprints;
}

// The key of its Note::used_approval.
std::string use_of(const std::string& approval) { return hex_encode(as_bytes(sha256(as_bytes(approval)))); }

}  // namespace

Approvals::Approvals(Store& store, Feed& feed, DeleteGuard& guard, const Clock& clock)
    : store_(store),
      feed_(feed),
      guard_(guard),
      clock_(clock),
      unsent_(base64_decode(store.setting(Setting::approval)).value_or("")) {}

void Approvals::add(const std::vector<Queue>& queues) {
  std::vector<std::string> fingerprints = fingerprints_in(std::exchange(unsent_, {}));
  for (const Queue queue : queues) add_fingerprints(store_, queue, fingerprints);
  std::ranges::sort(fingerprints);
  for (const std::string& fingerprint : fingerprints) unsent_ += fingerprint;
  if (unsent_.empty()) return;
  store_.set(Setting::approval, base64_encode(as_bytes(unsent_)));
  store_.set_note(Note::used_approval, use_of(unsent_), std::to_string(fingerprints.size()));
  sends_at_ = {};
}

bool Approvals::exchange() {
  const TimePoint now = clock_.now();
  if (!unsent_.empty() && now >= sends_at_) {
    sends_at_ = now + kExchangeInterval;
    if (feed_.send_approval(unsent_)) {
      unsent_.clear();
      store_.set(Setting::approval, "");
    }
  }
  // A server without approvals is not asked again until they are needed.
  if (!failed_to_spend_) failed_to_spend_ = !spend_all();
  const std::uint64_t waiting = store_.size_of(guard_.queue()).items;
  const bool has_changed = std::exchange(waiting_, waiting) != waiting;
  if (waiting == 0) asks_at_ = {};
  if (waiting == 0 || (!has_changed && now < asks_at_)) return false;
  guard_.review();
  if (!guard_.holds()) return false;
  if (now >= asks_at_) {
    asks_at_ = now + kExchangeInterval;
    failed_to_spend_ = !spend_all();
    if (auto approvals = feed_.approvals()) received_ = *std::move(approvals);
  }
  return !failed_to_spend_ && !received_.empty() && apply();
}

bool Approvals::spend_all() {
  if (!store_.flag(Setting::have_nodes_returned)) return true;
  const auto approvals = feed_.approvals();
  if (!approvals) return false;
  for (const std::string& approval : *approvals)
    store_.set_note(Note::used_approval, use_of(approval), std::to_string(approval.size()));
  store_.set_flag(Setting::have_nodes_returned, false);
  return true;
}

bool Approvals::apply() {
  std::vector<std::string> waiting;
  add_fingerprints(store_, guard_.queue(), waiting);
  std::uint64_t counted = guard_.approved();  // from an earlier call, and not carried out yet
  bool allows_more = false;
  for (const std::string& approval : received_) {
    const std::vector<std::string> approved = fingerprints_in(approval);
    const std::string use = use_of(approval);
    const std::uint64_t used = parse_u64(store_.note(Note::used_approval, use)).value_or(0);
    if (used >= approved.size()) continue;
    const std::uint64_t covered =
        std::erase_if(waiting, [&](const std::string& each) { return std::ranges::binary_search(approved, each); });
    const std::uint64_t known = std::min(covered, counted);
    counted -= known;
    const std::uint64_t granted = std::min(covered - known, approved.size() - used);
    if (granted == 0) continue;
    store_.set_note(Note::used_approval, use, std::to_string(used + granted));
    guard_.allow(granted);
    allows_more = true;
  }
  return allows_more;
}

}  // namespace gabion::sync
