#include "server/notices/outbox.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "gateway/iam_api/password_links.h"

namespace gabion::serve {
namespace {

constexpr const char* kOutboxRecords = "notices/outbox/";
constexpr const char* kFullQuotasRecord = "notices/quotas";
constexpr const char* kLetterTokenPurpose = "notice";
constexpr Duration kOutboxStepTime = std::chrono::seconds(10);
constexpr std::chrono::hours kUnstoredLifetime(24);
constexpr std::chrono::hours kRefusalInterval(24);
constexpr std::chrono::minutes kResetInterval(15);
constexpr int kGatheringMax = 10;  // in quiet times

// For how long no further letter of the kind must come before the message is sent.
Duration quiet_time(Letter::Kind kind, Duration delay) {
  return kind == Letter::UPLOAD ? delay : kind == Letter::SHARE ? delay / 3 : Duration::zero();
}

// A clock that was set back makes a letter older too.
Duration distance(WallMicros a, WallMicros b) { return std::chrono::microseconds(std::max(a, b) - std::min(a, b)); }

struct ByteLimit {
  gateway::iam::TenantPtr tenant;
  Letter::Kind kind;
  std::string name;  // as find_quota() takes it

  std::string id() const { return fmt::format("{} {} {}", tenant->name(), static_cast<int>(kind), name); }
};

std::vector<ByteLimit> all_byte_limits(const gateway::iam::Directory& directory) {
  std::vector<ByteLimit> out;
  for (const gateway::iam::TenantPtr& tenant : directory.tenants()) {
    const auto add = [&](Letter::Kind kind, const std::string& name, const gateway::iam::Limits& limits) {
      if (limits.has_bytes()) out.push_back({tenant, kind, name});
    };
    add(Letter::TENANT_QUOTA, "", tenant->data().tenant.limits());
    for (const auto& [name, user] : tenant->data().users.all()) add(Letter::USER_QUOTA, user->id(), user->limits());
    for (const auto& [name, bucket] : tenant->data().buckets.all()) add(Letter::BUCKET_QUOTA, name, bucket->limits());
  }
  return out;
}

}  // namespace

Context Outbox::soon() const { return {.deadline = needs_.people.clock.now() + kOutboxStepTime}; }

// The token stays empty if the user has a recent link.
task<Result<void>> Outbox::add_reset_link(Letter& letter) {
  namespace iam = gateway::iam;
  CO_TRY(const iam::TenantPtr tenant, co_await needs_.people.accounts.tenant(soon(), letter.tenant()));
  const iam::User* const user = tenant->user(letter.user());
  if (user == nullptr || distance(user->password_link().created_us(), letter.posted_us()) < kResetInterval)
    co_return Result<void>();
  iam::Actor root(iam::root_of(tenant->name(), tenant->data().tenant.id()));
  root.precondition = [&](const iam::TenantData& data) -> Result<void> {
    const iam::User* const named = data.users.find(user->name());
    if (named != nullptr && named->id() == user->id()) return {};
    return Error(Errc::not_found, "the user was renamed or deleted");
  };
  CO_TRY(const auto link,
         co_await iam::api::create_password_link(needs_.people, soon(), root, user->name(), iam::api::LinkPurpose::forgotten));
  letter.set_token(link.token);
  co_return Result<void>();
}

task<Result<void>> Outbox::store_letter(Letter& letter) {
  if (letter.kind() == Letter::RESET && letter.token().empty()) {
    CO_CHECK(co_await add_reset_link(letter));
    if (letter.token().empty()) co_return Result<void>();
  }
  Letter stored = letter;
  if (!letter.token().empty()) {
    CO_TRY(*stored.mutable_token(),
           co_await needs_.people.accounts.seal_secret(soon(), letter.tenant(), letter.token(), kLetterTokenPurpose));
  }
  const std::string key = fmt::format("{}{:016x}", kOutboxRecords, needs_.people.rng.next());
  co_return co_await records_.write(soon(), key, stored.SerializeAsString());
}

task<void> Outbox::store(Duration delay) {
  auto letters = needs_.mailbox.take([delay](Letter::Kind kind) { return quiet_time(kind, delay) / 3; });
  if (letters.empty()) co_return;
  Result<std::size_t> count = co_await records_.count(soon(), kOutboxRecords);
  for (Letter& letter : letters) {
    if (count && *count < letters_max(letter.kind())) {
      const auto stored = co_await store_letter(letter);
      ++*count;
      if (stored || stored.error().code == Errc::not_found || stored.error().code == Errc::invalid) continue;
      count = stored.error();  // the rest waits too
    }
    if (distance(letter.posted_us(), needs_.people.clock.wall()) < kUnstoredLifetime) needs_.mailbox.add(std::move(letter));
  }
}

task<Result<void>> Outbox::send(Letter letter, AlarmSettings settings) const {
  if (!letter.token().empty()) {
    const auto token = needs_.people.directory.open_secret(letter.tenant(), letter.token(), kLetterTokenPurpose);
    letter.set_token(token ? *token : "");
  }
  const auto mail = co_await write_letter(needs_.sources, soon(), letter);
  if (!mail) co_return mail.error().as(Errc::exhausted);  // other letters may not need what has failed
  if (!*mail) co_return Result<void>();
  std::vector<std::string> to(1, letter.address());
  co_return co_await needs_.courier.send_mail(settings.mail(), std::move(to), **mail);
}

task<Result<void>> Outbox::submit(AlarmSettings settings) {
  CO_TRY(auto all, co_await records_.read<Letter>(soon(), kOutboxRecords));
  if (!all.empty()) CO_CHECK(co_await needs_.people.directory.catch_up(soon()));
  std::ranges::sort(all, {}, [](const auto& stored) { return stored.value.posted_us(); });
  std::set<std::string> obsolete;
  std::map<std::string, std::pair<Letter, SendQueue::Message>> merged;  // by subject
  for (const auto& [key, revision, letter] : all) {
    if (!settings.has_mail() || !has_reader(needs_.people.directory.tenant(letter.tenant()).get(), letter)) {
      obsolete.insert(key);
      continue;
    }
    const SendQueue::Message first{{}, letter.address(), letter.posted_us(), {}, letter.kind(), letter.tenant()};
    const auto [found, is_first] = merged.try_emplace(subject_of(letter), letter, first);
    if (!is_first) merge_letter(found->second.first, letter);
    found->second.second.keys.push_back(key);
  }
  std::vector<SendQueue::Message> messages;
  for (auto& [subject, both] : merged) {
    auto& [letter, message] = both;
    const WallMicros now = needs_.people.clock.wall();
    const Duration quiet = quiet_time(letter.kind(), delay_of(settings));
    message.is_ready = distance(letter.posted_us(), now) >= quiet || distance(message.posted_us, now) >= quiet * kGatheringMax;
    message.send = std::bind_front(&Outbox::send, this, std::move(letter));
    messages.push_back(std::move(message));
  }
  obsolete.merge(needs_.queue.update(SendQueue::Source::letters, std::move(messages)));
  for (const auto& stored : all) {
    if (obsolete.contains(stored.key)) CO_CHECK(co_await records_.erase(soon(), stored.key, stored.revision));
  }
  co_return Result<void>();
}

task<Result<void>> Outbox::warn_of_quota(const gateway::iam::TenantView& tenant, Letter::Kind kind, std::string name,
                                         bool refused) {
  for (const auto& [key, user] : tenant.data().users.all()) {
    if (kind == Letter::USER_QUOTA && user->id() != name) continue;
    Letter letter = needs_.mailbox.address(kind, tenant.name(), *user);
    letter.set_refused(refused);
    if (kind == Letter::BUCKET_QUOTA) letter.add_items()->set_disk(name);
    CO_TRY(const auto mail, co_await write_letter(needs_.sources, soon(), letter));
    if (mail) needs_.mailbox.add(std::move(letter));
  }
  co_return Result<void>();
}

task<Result<void>> Outbox::watch_quotas() {
  CO_TRY(const auto found, co_await records_.read<FullQuotas>(soon(), kFullQuotasRecord));
  std::set<std::string> told, full;
  if (!found.empty()) told.insert(found.front().value.ids().begin(), found.front().value.ids().end());
  std::vector<ByteLimit> news;
  for (ByteLimit& limit : all_byte_limits(needs_.people.directory)) {
    const std::string id = limit.id();
    const auto quota = find_quota(needs_.sources.limiter, limit.kind, limit.tenant->name(), limit.name);
    if (told.contains(id) ? quota && !is_filled_to(*quota, kQuotaRelieved) : !quota || !is_filled_to(*quota, kQuotaNearlyFull))
      continue;
    full.insert(id);
    if (!told.contains(id)) news.push_back(std::move(limit));
  }
  if (full == told) co_return Result<void>();
  FullQuotas record;
  record.mutable_ids()->Assign(full.begin(), full.end());
  CO_CHECK(co_await records_.write(soon(), kFullQuotasRecord, record.SerializeAsString()));
  for (const auto& [tenant, kind, name] : news) CO_CHECK(co_await warn_of_quota(*tenant, kind, name, false));
  co_return Result<void>();
}

task<Result<void>> Outbox::report_refusals() {
  const TimePoint now = needs_.people.clock.now();
  std::erase_if(refusals_reported_, [now](const auto& each) { return now - each.second >= kRefusalInterval; });
  const std::vector<ByteLimit> limits = all_byte_limits(needs_.people.directory);
  for (const ByteLimit& limit : limits) {
    const bool has_refused = take_refusal(needs_.sources.limiter, limit.kind, limit.tenant->name(), limit.name);
    if (!has_refused || refusals_reported_.contains(limit.id())) continue;
    CO_CHECK(co_await warn_of_quota(*limit.tenant, limit.kind, limit.name, true));
    refusals_reported_.emplace(limit.id(), now);
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
