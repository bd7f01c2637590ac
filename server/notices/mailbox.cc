#include "server/notices/mailbox.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "gateway/iam/changed_entities.h"
#include "gateway/links/codes.h"
#include "server/notices/letters.h"
#include "server/notices/send_queue.h"

namespace gabion::serve {
namespace {

constexpr int kLetterItemsMax = 20;
constexpr int kAdmittedInvitationsMax = 2000;

Letter::Kind letter_kind(gateway::iam::Notice::Kind kind) {
  using enum gateway::iam::Notice::Kind;
  switch (kind) {
    case invitation: return Letter::INVITATION;
    case confirmation: return Letter::CONFIRMATION;
    case reset: return Letter::RESET;
    case share: return Letter::SHARE;
    default: return Letter::UPLOAD;
  }
}

// For a user from `mc admin user add`, the password is the secret of the access key that has the user's name. Empty: there is
// none.
std::string sealed_key_secret(const gateway::iam::User& user) {
  const auto key = std::ranges::find(user.keys(), user.name(), &gateway::iam::AccessKey::id);
  return key == user.keys().end() ? "" : key->secret();
}

// A secret that is sealed again, or set to what it was, has not changed.
bool has_other_password(const gateway::iam::User& before, const gateway::iam::User& after, const gateway::iam::SecretBox& box) {
  if (before.password().changed_us() != after.password().changed_us()) return true;
  const std::string sealed = sealed_key_secret(after);
  if (sealed.empty() || sealed == sealed_key_secret(before)) return false;
  const auto former = box.open(sealed_key_secret(before), before.name()), present = box.open(sealed, after.name());
  return !former || !present || *former != *present;
}

}  // namespace

std::size_t letters_max(Letter::Kind kind) {
  const bool is_about_account = kind == Letter::RESET || kind == Letter::PASSWORD_CHANGED || kind == Letter::ADDRESS_CHANGED;
  return is_about_account ? 7000 : kind == Letter::INVITATION ? 5000 : 6000;
}

std::string subject_of(const Letter& letter) {
  return fmt::format("{} {} {} {}", static_cast<int>(letter.kind()), letter.tenant(), letter.user(), letter.address());
}

void merge_letter(Letter& into, Letter later) {
  into.set_more_items(into.more_items() + later.more_items());
  for (Letter::Item& item : *later.mutable_items()) {
    const auto is_same = [&item](const Letter::Item& known) {
      return known.disk() == item.disk() && known.node() == item.node();
    };
    if (std::ranges::any_of(into.items(), is_same)) continue;
    if (into.items_size() < kLetterItemsMax)
      *into.add_items() = std::move(item);
    else
      into.set_more_items(into.more_items() + 1);
  }
  if (later.refused()) into.set_refused(true);
  into.set_token(later.token());
  into.set_posted_us(later.posted_us());
}

Mailbox::Mailbox(const gateway::iam::Directory& directory, Clock& clock, const std::string& web_url)
    : directory_(directory),
      clock_(clock),
      console_(web_url.empty() ? "" : web_url.substr(0, web_url.find_last_not_of('/') + 1) + "/console/") {}

Letter Mailbox::address(Letter::Kind kind, const std::string& tenant, const gateway::iam::User& user) const {
  Letter out;
  out.set_kind(kind);
  out.set_tenant(tenant);
  out.set_user(user.id());
  out.set_address(user.contact().address());
  out.set_console(console_);
  out.set_posted_us(clock_.wall());
  return out;
}

void Mailbox::post(const gateway::iam::Notice& notice) {
  const gateway::iam::TenantPtr tenant = are_sent() ? directory_.tenant(notice.tenant) : nullptr;
  if (!tenant) return;
  const auto post_to = [&](const gateway::iam::User& user) {
    if (user.id() == notice.by || !is_wanted(letter_kind(notice.kind), user.contact())) return;
    Letter letter = address(letter_kind(notice.kind), notice.tenant, user);
    letter.set_token(notice.token);
    if (!notice.disk.empty()) {
      Letter::Item& item = *letter.add_items();
      item.set_disk(notice.disk);
      item.set_node(notice.node);
      item.set_by(notice.by);
    }
    add(std::move(letter));
  };
  if (const gateway::iam::User* const user = tenant->user(notice.reader)) return post_to(*user);
  const gateway::iam::Group* const group = tenant->group(notice.reader);
  if (group == nullptr) return;
  const std::string key = to_lower(group->name());
  for (const auto& [name, user] : tenant->data().users.all()) {
    if (std::ranges::count(user->groups(), key) != 0) post_to(*user);
  }
}

void Mailbox::note_change(const gateway::iam::TenantData& before, const gateway::iam::TenantData& after) {
  if (!are_sent()) return;
  for (const auto& [name, old, user] : gateway::iam::changed_entities(before.users, after.users)) {
    if (old == nullptr || user == nullptr || old->id() != user->id() || old->contact().address().empty()) continue;
    // An account that is in use is told even at an unconfirmed address, as an administrator's reset ends the confirmation.
    // That address may be a stranger's, so the message counts as an invitation.
    const bool is_confirmed = old->contact().confirmed();
    if (!is_confirmed && !old->has_password() && sealed_key_secret(*old).empty()) continue;
    const auto tell = [&](Letter::Kind kind, const gateway::iam::User& reader) {
      if (is_confirmed || admit_invitation(after.tenant.name())) add(address(kind, after.tenant.name(), reader));
    };
    if (old->contact().address() != user->contact().address()) tell(Letter::ADDRESS_CHANGED, *old);
    if (has_other_password(*old, *user, directory_.secrets())) tell(Letter::PASSWORD_CHANGED, *old);
  }
}

bool Mailbox::is_within_rate(std::string_view asker) {
  const std::string network = gateway::links::client_network(asker);
  if (throttle_.is_blocked(network, "")) return false;
  throttle_.note_failure(network, "", std::to_string(++requests_));
  return true;
}

Result<void> Mailbox::admit_invitation(const std::string& tenant) {
  const std::lock_guard lock(mutex_);
  const TimePoint now = clock_.now();
  std::erase_if(invited_until_, [now](const auto& each) { return each.second <= now; });
  TimePoint& until = invited_until_.try_emplace(tenant, now).first->second;
  if (until - now > (kAdmittedInvitationsMax - 1) * kInvitationInterval) {
    return Error(Errc::too_large, fmt::format("a tenant can send {} invitations at a time, and then {} an hour; try again later",
                                              kAdmittedInvitationsMax, std::chrono::hours(1) / kInvitationInterval));
  }
  until += kInvitationInterval;
  return {};
}

void Mailbox::add(Letter letter) {
  const std::lock_guard lock(mutex_);
  std::string subject = subject_of(letter);
  if (const auto found = waiting_.find(subject); found != waiting_.end())
    return merge_letter(found->second.letter, std::move(letter));
  if (waiting_.size() < letters_max(letter.kind()))
    waiting_.emplace(std::move(subject), Waiting{std::move(letter), clock_.now()});
  else
    LOG(warn, "notices", "too many notices are waiting; one is dropped", field("to", letter.address()));
}

std::vector<Letter> Mailbox::take(const std::function<Duration(Letter::Kind)>& gathering) {
  std::vector<Letter> out;
  const std::lock_guard lock(mutex_);
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto current = next++;
    if (clock_.now() - current->second.since < gathering(current->second.letter.kind())) continue;
    out.push_back(std::move(waiting_.extract(current).mapped().letter));
  }
  return out;
}

}  // namespace gabion::serve
