#include "server/notices/outbox.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "gateway/iam_api/password_links.h"

namespace gabion::serve {
namespace {

constexpr const char* kOutboxRecords = "notices/outbox/";
constexpr const char* kFullQuotasRecord = "notices/quotas";
constexpr const char* kLetterTokenPurpose = "notice";
constexpr Duration kOutboxStepTime = std::chrono::seconds(10);
constexpr std::chrono::hours kLetterLifetime(24);
constexpr std::chrono::minutes kResetInterval(15);
constexpr int kGatheringMax = 10, kRefusedLifetime = 10;  // in delays. The latter outlasts greylisting
constexpr std::size_t kLettersAtOnce = 50;

// For how long no further letter of the kind must come before the message is sent.
Duration quiet_time(Letter::Kind kind, Duration delay) {
  return kind == Letter::UPLOAD ? delay : kind == Letter::SHARE ? delay / 3 : Duration::zero();
}

// A clock that was set back makes a letter older too.
Duration distance(WallMicros a, WallMicros b) { return std::chrono::microseconds(std::max(a, b) - std::min(a, b)); }

}  // namespace

Context Outbox::soon() const { return {.deadline = needs_.people.clock.now() + kOutboxStepTime}; }

std::vector<Problem> Outbox::failures() const {
  const std::lock_guard lock(mutex_);
  return failures_;
}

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
  CO_TRY(const std::size_t count, co_await records_.count(soon(), kOutboxRecords));
  if (count >= kLettersMax) co_return Error(Errc::exhausted, "the outbox is full");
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
  bool has_failed = false;
  for (Letter& letter : needs_.mailbox.take([delay](Letter::Kind kind) { return quiet_time(kind, delay) / 3; })) {
    if (!has_failed) {
      const auto stored = co_await store_letter(letter);
      has_failed = !stored && stored.error().code != Errc::not_found && stored.error().code != Errc::invalid;
    }
    if (has_failed && distance(letter.posted_us(), needs_.people.clock.wall()) < kLetterLifetime)
      needs_.mailbox.add(std::move(letter));
  }
}

bool Outbox::is_due(const std::vector<Stored>& letters, Duration delay) const {
  const Letter& first = letters.front().value;
  for (const std::string& subject : {std::string(), subject_of(first)}) {
    if (const auto retry = retries_.find(subject); retry != retries_.end() && needs_.people.clock.now() < retry->second.at)
      return false;
  }
  const WallMicros now = needs_.people.clock.wall();
  const Duration quiet = quiet_time(first.kind(), delay);
  return distance(letters.back().value.posted_us(), now) >= quiet || distance(first.posted_us(), now) >= quiet * kGatheringMax;
}

task<Result<void>> Outbox::send(const AlarmSettings& settings, const std::vector<Stored>& letters) {
  Letter letter = letters.front().value;
  for (std::size_t i = 1; i < letters.size(); ++i) merge_letter(letter, letters[i].value);
  CO_CHECK(co_await needs_.people.directory.catch_up(soon()));
  if (!letter.token().empty()) {
    const auto token = needs_.people.directory.open_secret(letter.tenant(), letter.token(), kLetterTokenPurpose);
    letter.set_token(token ? *token : "");
  }
  const auto mail = co_await write_letter(needs_.sources, soon(), letter);
  if (!mail) co_return mail.error().as(Errc::denied);  // other letters may not need what has failed
  if (!*mail) co_return Result<void>();
  co_return co_await needs_.courier.send_mail(settings.mail(), letter.address(), **mail);
}

task<Result<void>> Outbox::deliver(AlarmSettings settings) {
  if (const std::string encoded = settings.SerializeAsString(); std::exchange(tried_with_, encoded) != encoded) retries_.clear();
  CO_TRY(auto all, co_await records_.read<Letter>(soon(), kOutboxRecords));
  std::ranges::sort(all, {}, [](const Stored& stored) { return stored.value.posted_us(); });
  const auto done = std::exchange(done_, {});
  std::map<std::string, std::vector<Stored>> waiting;
  for (Stored& stored : all) {
    const Letter& letter = stored.value;
    const gateway::iam::TenantPtr tenant = needs_.people.directory.tenant(letter.tenant());
    const gateway::iam::User* const user = tenant ? tenant->user(letter.user()) : nullptr;
    // Only a letter that has failed expires, and it does so at once when its address is corrected.
    const bool is_refused = retries_.contains(subject_of(letter));
    const Duration lifetime = is_refused ? delay_of(settings) * kRefusedLifetime : kLetterLifetime;
    const bool has_expired =
        (is_refused || retries_.contains("")) && (user == nullptr || user->contact().address() != letter.address() ||
                                                  distance(letter.posted_us(), needs_.people.clock.believed()) > lifetime);
    if (done.contains(stored.key) || has_expired || !settings.has_mail()) {
      if (!co_await records_.erase(soon(), stored.key, stored.revision)) done_.insert(stored.key);
    } else {
      waiting[subject_of(letter)].push_back(std::move(stored));
    }
  }
  std::erase_if(retries_,
                [&](const auto& retry) { return retry.first.empty() ? waiting.empty() : !waiting.contains(retry.first); });
  std::size_t attempts = 0;
  for (const auto& [subject, letters] : waiting) {
    if (!is_due(letters, delay_of(settings)) || ++attempts > kLettersAtOnce) continue;
    const auto sent = co_await send(settings, letters);
    const bool server_works = sent || sent.error().code == Errc::denied;
    if (server_works) retries_.erase("");
    if (!sent) {
      const std::string why = fmt::format("mail to {} of the tenant {} waits: {}", letters.front().value.address(),
                                          letters.front().value.tenant(), sent.error().message);
      LOG(warn, "notices", "cannot deliver a notice, will retry", field("error", why));
      retries_.try_emplace(server_works ? subject : "", delay_of(settings)).first->second.fail(why, needs_.people.clock.now());
      continue;
    }
    retries_.erase(subject);
    for (const Stored& stored : letters) {
      if (!co_await records_.erase(soon(), stored.key, stored.revision)) done_.insert(stored.key);
    }
  }
  const std::lock_guard lock(mutex_);
  failures_.clear();
  if (retries_.empty()) co_return Result<void>();
  const auto& [subject, retry] = *retries_.begin();  // the server's failure, or else an invitation's first
  if (subject.empty()) {
    failures_.push_back(
        {Health::warn, "MAIL_FAILING", retry.error, "remove the cause, or correct the settings: gabion admin alarm mail"});
  } else {
    const bool invites = waiting.at(subject).front().value.kind() == Letter::INVITATION;
    failures_.push_back({Health::warn, "MAIL_REFUSED", retry.error,
                         invites ? "invite the user again: gabion admin user invite USER --email ADDRESS"
                                 : "wait until it is dropped, or correct the address: gabion admin user set USER --email ADDRESS",
                         "", invites ? Ends::by_action : Ends::by_itself});
  }
  co_return Result<void>();
}

task<Result<void>> Outbox::warn_of_quota(const gateway::iam::TenantView& tenant, Letter::Kind kind, std::string name) {
  for (const auto& [key, user] : tenant.data().users.all()) {
    if (kind == Letter::USER_QUOTA && user->id() != name) continue;
    Letter letter = needs_.mailbox.address(kind, tenant.name(), *user);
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
  std::vector<std::tuple<gateway::iam::TenantPtr, Letter::Kind, std::string>> news;
  for (const gateway::iam::TenantPtr& tenant : needs_.people.directory.tenants()) {
    const auto check = [&](Letter::Kind kind, const std::string& name, const gateway::iam::Limits& limits) {
      if (!limits.has_bytes()) return;
      const std::string id = fmt::format("{} {} {}", tenant->name(), static_cast<int>(kind), name);
      const auto quota = find_quota(needs_.sources.limiter, kind, tenant->name(), name);
      if (told.contains(id) ? quota && !is_filled_to(*quota, kQuotaRelieved) : !quota || !is_filled_to(*quota, kQuotaNearlyFull))
        return;
      full.insert(id);
      if (!told.contains(id)) news.emplace_back(tenant, kind, name);
    };
    check(Letter::TENANT_QUOTA, "", tenant->data().tenant.limits());
    for (const auto& [name, user] : tenant->data().users.all()) check(Letter::USER_QUOTA, user->id(), user->limits());
    for (const auto& [name, bucket] : tenant->data().buckets.all()) check(Letter::BUCKET_QUOTA, name, bucket->limits());
  }
  if (full == told) co_return Result<void>();
  FullQuotas record;
  record.mutable_ids()->Assign(full.begin(), full.end());
  CO_CHECK(co_await records_.write(soon(), kFullQuotasRecord, record.SerializeAsString()));
  for (const auto& [tenant, kind, name] : news) CO_CHECK(co_await warn_of_quota(*tenant, kind, name));
  co_return Result<void>();
}

}  // namespace gabion::serve
