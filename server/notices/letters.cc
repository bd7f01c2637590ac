#include "server/notices/letters.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/iam/one_time.h"
#include "gateway/iam/people.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "server/admin/disks/disk_call.h"

namespace gabion::serve {
namespace {

using Written = Result<std::optional<Mail>>;

// These are sent to the address that the user had before the change, whatever has happened to the account since.
bool tells_of_change(Letter::Kind kind) { return kind == Letter::PASSWORD_CHANGED || kind == Letter::ADDRESS_CHANGED; }

std::string minute_text(WallMicros time) { return iso_date(time).substr(0, 16).replace(10, 1, " ") + " UTC"; }

// What a reader may see of a disk, a share or a file in it.
struct Sight {
  std::string title, path, link;
  bool manages = false;
};

class LetterWriter {
 public:
  LetterWriter(const LetterSources& sources, Context ctx, const Letter& letter, const gateway::iam::TenantView& tenant)
      : sources_(sources), ctx_(ctx), letter_(letter), tenant_(tenant), user_(*tenant.user(letter.user())) {}

  std::string organization() const {
    const std::string& name = tenant_.data().tenant.web().display_name();
    return name.empty() ? "Gabion" : name;
  }
  std::optional<Mail> password_link() const;
  Mail confirmation() const;
  Mail change() const;
  task<Written> shares() const;
  task<Written> uploads() const;
  task<Written> quota() const;

 private:
  template <class... Values>
  std::string say(std::string_view english, std::string_view chinese, const Values&... values) const {
    return fmt::format(fmt::runtime(user_.contact().language() == "zh-CN" ? chinese : english), values...);
  }
  std::string link(std::string_view route) const {
    return letter_.console().empty() ? "" : fmt::format("{}#/{}", letter_.console(), route);
  }
  Mail notice(std::string subject, std::string text, std::string url) const;
  task<Result<std::optional<Sight>>> look_at(const Letter::Item& item) const;
  bool may_view_usage() const;

  const LetterSources& sources_;
  const Context ctx_;
  const Letter& letter_;
  const gateway::iam::TenantView& tenant_;
  const gateway::iam::User& user_;
};

std::optional<Mail> LetterWriter::password_link() const {
  const gateway::iam::OneTime& secret = user_.password_link();
  if (!secret.digest().starts_with(sha256(as_bytes(letter_.token()))) ||
      gateway::iam::has_expired(secret, sources_.layer.clock())) {
    return std::nullopt;
  }
  const std::string until = minute_text(secret.expires_us());
  if (letter_.kind() == Letter::INVITATION) {
    return Mail{say("Your invitation to {}", "{} 邀请你加入", organization()),
                say("An account named {} is waiting for you. Choose your password at this link. It works once, until {}.",
                    "已为你创建账户 {}。请打开下面的链接设置密码。链接只能使用一次，有效期至 {}。", user_.name(), until),
                link("welcome/" + letter_.token() + "/" + user_.contact().code())};
  }
  return Mail{say("Reset your password at {}", "重置你在 {} 的密码", organization()),
              say("Choose a new password for {} at this link. It works once, until {}.",
                  "请打开下面的链接，为 {} 设置新密码。链接只能使用一次，有效期至 {}。", user_.name(), until),
              link("welcome/" + letter_.token()),
              say("If you did not ask for this, ignore it. Your password stays as it is.",
                  "如果这不是你本人的请求，请忽略此邮件，密码不会改变。")};
}

Mail LetterWriter::confirmation() const {
  return {say("Confirm your address at {}", "确认你在 {} 的邮箱地址", organization()),
          say("Open this link and sign in as {}. You will then get notices at this address.",
              "请打开下面的链接，并以 {} 的身份登录。之后通知会发送到此地址。", user_.name()),
          link("account/confirm/" + user_.contact().code()),
          say("If this is not your account, ignore this message.", "如果这不是你的账户，请忽略此邮件。")};
}

Mail LetterWriter::change() const {
  const std::string when = minute_text(letter_.posted_us());
  const std::string advice = say("If you did not do this or ask for it, tell your administrator at once.",
                                 "如果这不是你本人的操作或请求，请立即联系管理员。");
  if (letter_.kind() == Letter::PASSWORD_CHANGED) {
    return {say("Your password at {} was changed", "你在 {} 的密码已更改", organization()),
            say("The password of the account {} was changed or removed at {}.\n{}", "账户 {} 的密码已于 {} 被更改或删除。\n{}",
                user_.name(), when, advice)};
  }
  return {say("Your email address at {} was changed", "你在 {} 的邮箱地址已更改", organization()),
          say("The email address of the account {} was changed at {}. Notices and reset links no longer come here.\n{}",
              "账户 {} 的邮箱地址已于 {} 更改，通知和密码重置链接不再发送到此地址。\n{}", user_.name(), when, advice)};
}

Mail LetterWriter::notice(std::string subject, std::string text, std::string url) const {
  if (letter_.more_items() != 0) text += say("and {} more\n", "以及另外 {} 项\n", letter_.more_items());
  if (text.ends_with('\n')) text.pop_back();
  return {std::move(subject), std::move(text), std::move(url),
          say("You can turn these messages off under My account.", "你可以在“我的账户”中关闭此类邮件。")};
}

task<Result<std::optional<Sight>>> LetterWriter::look_at(const Letter::Item& item) const {
  namespace objects = gateway::objects;
  DiskCall call(sources_.layer, ctx_, tenant_.identity(user_.id()), objects::Step("GetNode", "GET", item.disk()));
  const auto unseen = [](const objects::Failure& failure) -> Result<std::optional<Sight>> {
    if (failure.code->status >= 500) return admin_error_of(failure);
    return std::optional<Sight>();
  };
  const objects::BucketRef disk{tenant_.name(), item.disk()};
  if (const auto opened = co_await sources_.layer.disks.open(*call, disk); !opened) co_return unseen(opened.error());
  const auto ref = item.node().empty() ? objects::NodeRef::by_path("") : objects::NodeRef::by_id(item.node());
  const auto entry = co_await sources_.layer.trees.find(*call, ref);
  if (!entry) co_return unseen(entry.error());
  const objects::KnownBucket& bucket = (*call).bucket;
  Sight out{bucket.share     ? bucket.share->title
            : bucket.members ? bucket.members->title()
                             : "",
            entry->path(), link((bucket.share ? "shared/" : "disks/") + percent_encode(item.disk(), Slash::encode)),
            sources_.layer.disks.role(*call) == objects::ROLE_MANAGER};
  if (bucket.record.home_of() == user_.id()) {
    out.title = say("My files", "我的文件");
    out.link = link("files");
  }
  if (out.title.empty()) out.title = item.disk();
  const std::size_t folder_end = out.path.rfind('/');
  if (folder_end != out.path.npos && !out.link.empty()) out.link += "?folder=" + objects::node_text(entry->state().parent());
  co_return std::optional(std::move(out));
}

task<Written> LetterWriter::shares() const {
  std::vector<std::string> lines;
  std::string url;
  for (const Letter::Item& item : letter_.items()) {
    CO_TRY(const auto sight, co_await look_at(item));
    if (!sight) continue;
    const auto by = gateway::iam::find_person(tenant_, item.by());
    const std::string name = by && by->name != "root" ? std::string(by->shown()) : say("An administrator", "管理员");
    lines.push_back(say("{} shared “{}” with you", "{} 与你共享了“{}”", name, one_line(sight->title)));
    url = sight->link;
  }
  if (lines.empty()) co_return std::optional<Mail>();
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  if (lines.size() == 1) co_return std::optional(notice(lines.front(), text, url));
  const std::uint64_t count = lines.size() + letter_.more_items();
  co_return std::optional(notice(say("{} items were shared with you", "有 {} 项内容与你共享", count), text, link("shared")));
}

task<Written> LetterWriter::uploads() const {
  std::uint64_t count = 0;
  std::string text, url;
  for (const Letter::Item& item : letter_.items()) {
    CO_TRY(const auto sight, co_await look_at(item));
    if (!sight) continue;
    text += one_line(sight->title + "/" + sight->path) + "\n";
    if (count++ == 0) url = sight->link;
  }
  if (count == 0) co_return std::optional<Mail>();
  count += letter_.more_items();
  const std::string subject =
      say(count == 1 ? "{} file arrived through your upload link" : "{} files arrived through your upload link",
          "你的上传链接收到了 {} 个文件", count);
  co_return std::optional(notice(subject, subject + say(":\n\n", "：\n\n") + text, url));
}

bool LetterWriter::may_view_usage() const {
  namespace api = gateway::iam::api;
  const gateway::iam::IdentityPtr who = tenant_.identity(user_.id());
  const gateway::http::RequestHead none;
  const api::RequestFacts facts(none, who.get(), "", sources_.layer.clock().wall());
  return api::decide_own(*who, facts, api::kViewUsageAction, "*") == gateway::policy::Decision::allowed;
}

task<Written> LetterWriter::quota() const {
  std::string text;
  const auto add = [&](const std::string& name, const std::string& title) {
    const auto found = find_quota(sources_.limiter, letter_.kind(), tenant_.name(), name);
    if (!found || (!letter_.refused() && !is_filled_to(*found, kQuotaRelieved))) return;
    text +=
        say("{}: {} of {} used\n", "{}：已用 {}，共 {}\n", one_line(title), format_size(found->used), format_size(found->limit));
  };
  if (letter_.kind() == Letter::USER_QUOTA) add(user_.id(), say("Your quota", "你的配额"));
  if (letter_.kind() == Letter::TENANT_QUOTA && may_view_usage()) add("", organization());
  for (const Letter::Item& item : letter_.items()) {
    CO_TRY(const auto sight, co_await look_at(item));
    if (sight ? sight->manages : may_view_usage()) add(item.disk(), sight ? sight->title : item.disk());
  }
  if (text.empty()) co_return std::optional<Mail>();
  text += letter_.refused() ? say("\nA file did not fit in what is left. A changed file needs room for a whole new version.",
                                  "\n剩余空间不足以存放某个文件。修改过的文件需要存放整个新版本的空间。")
                            : say("\nUploads fail when it is full.", "\n空间用完后将无法上传。");
  text += say("\nSee what takes the room under My account, Storage, and free some of it; or ask for a larger quota.",
              "\n请在“我的账户”的“存储空间”中查看空间的使用情况并释放一部分，或申请更大的配额。");
  const std::string subject = letter_.refused() ? say("An upload did not fit in the quota", "配额不足，上传被拒绝")
                                                : say("Storage is nearly full", "存储空间即将用完");
  co_return std::optional(notice(subject, text, link("account")));
}

gateway::limits::SubjectPtr subject_with_quota(const gateway::limits::Limiter& limiter, Letter::Kind kind,
                                               const std::string& tenant, const std::string& name) {
  namespace limits = gateway::limits;
  const auto all = limiter.subjects();
  return kind == Letter::TENANT_QUOTA ? limits::find(all->tenants, tenant)
         : kind == Letter::USER_QUOTA ? limits::find(all->users, name)
                                      : limits::find(all->buckets, limits::bucket_name(tenant, name));
}

}  // namespace

bool is_wanted(Letter::Kind kind, const gateway::iam::Contact& contact) {
  if (contact.address().empty()) return false;
  switch (kind) {
    case Letter::INVITATION: return true;
    case Letter::CONFIRMATION: return !contact.confirmed();
    case Letter::RESET: return contact.confirmed();
    case Letter::SHARE: return contact.confirmed() && !contact.no_shares();
    case Letter::UPLOAD: return contact.confirmed() && !contact.no_uploads();
    default: return contact.confirmed() && !contact.no_quota();
  }
}

bool has_reader(const gateway::iam::TenantView* tenant, const Letter& letter) {
  const gateway::iam::User* const user = tenant != nullptr ? tenant->user(letter.user()) : nullptr;
  return user != nullptr && (tells_of_change(letter.kind()) || user->contact().address() == letter.address());
}

std::optional<gateway::limits::ByteQuota> find_quota(const gateway::limits::Limiter& limiter, Letter::Kind kind,
                                                     const std::string& tenant, const std::string& name) {
  namespace limits = gateway::limits;
  const limits::SubjectPtr subject = subject_with_quota(limiter, kind, tenant, name);
  const auto stored = subject && subject->limits.has_bytes() ? subject->counters->stored.told() : std::nullopt;
  if (!stored) return std::nullopt;
  return limits::ByteQuota{subject->limits.bytes(), stored->bytes};
}

bool take_refusal(const gateway::limits::Limiter& limiter, Letter::Kind kind, const std::string& tenant,
                  const std::string& name) {
  const gateway::limits::SubjectPtr subject = subject_with_quota(limiter, kind, tenant, name);
  return subject && subject->counters->has_refused.exchange(false);
}

bool is_filled_to(const gateway::limits::ByteQuota& quota, unsigned percent) {
  return quota.used != 0 && quota.used >= quota.limit / 100 * percent;
}

task<Written> write_letter(const LetterSources& sources, Context ctx, Letter letter) {
  const gateway::iam::TenantPtr tenant = sources.directory.tenant(letter.tenant());
  std::optional<Mail> out;
  if (!has_reader(tenant.get(), letter)) co_return out;
  const LetterWriter writer(sources, ctx, letter, *tenant);
  if (tells_of_change(letter.kind())) {
    out = writer.change();
  } else if (!tenant->identity(letter.user()) || !is_wanted(letter.kind(), tenant->user(letter.user())->contact())) {
    co_return out;
  } else if (letter.kind() == Letter::INVITATION || letter.kind() == Letter::RESET) {
    out = writer.password_link();
  } else if (letter.kind() == Letter::CONFIRMATION) {
    out = writer.confirmation();
  } else {
    CO_TRY(out, co_await (letter.kind() == Letter::SHARE    ? writer.shares()
                          : letter.kind() == Letter::UPLOAD ? writer.uploads()
                                                            : writer.quota()));
  }
  if (!out) co_return out;
  out->sender = writer.organization();
  out->logo = tenant->data().tenant.web().logo();
  co_return out;
}

}  // namespace gabion::serve
