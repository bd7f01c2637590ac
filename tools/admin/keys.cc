// The key store, what is destroyed for good, and receipts of that.
#include <fmt/format.h>


#include "common/text_file.h"
#include "common/typed.h"
#include "gateway/audit/chain.h"
#include "server/admin/accounts/account_documents.h"
#include "server/admin/keys/key_documents.h"
#include "tools/admin/backup_commands.h"
#include "tools/admin/backups.h"
#include "tools/admin/confirm.h"
#include "tools/admin/key_commands.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr Duration kPoll = std::chrono::milliseconds(500);
constexpr int kTracePolls = 60;  // for nodes to say that nothing is left; who is away is in the receipt

// Waits until all is removed and no node has traces of the keys, and prints the receipt.
int follow_order(Session& session, Reply<doc::Destruction> order, BackupsWish backups) {
  if (order.exit != Exit::ok) return session.fail(order);
  const std::string id = order.value.id;
  while (!order.value.done) {
    const std::string problem = order.value.problem.value_or("");
    session.note(fmt::format("{}: {} objects removed, {}{}\n", id, order.value.objects,
                             session.size(order.value.bytes), problem.empty() ? "" : "; waits: " + problem));
    if (!session.client.pause(4 * kPoll)) {
      session.note(fmt::format("destruction continues in the background; get the receipt with: gabion admin receipt show {}\n",
                               id));
      return static_cast<int>(Exit::interrupted);
    }
    order = call(session, doc::kGetDestruction, {id});
    if (order.exit != Exit::ok) return session.fail(order);
  }
  const int purged = backups.revoke ? purge_repositories(session, id) : static_cast<int>(Exit::ok);
  if (purged == static_cast<int>(Exit::interrupted)) return purged;
  const int revoked = backups.revoke ? revoke_backups(session, id, backups) : static_cast<int>(Exit::ok);
  if (revoked == static_cast<int>(Exit::interrupted)) return revoked;
  for (int i = 0;; ++i) {
    const auto answer = call(session, doc::kGetReceipt, {id});
    if (answer.exit != Exit::ok) return session.fail(answer);
    const boost::json::object receipt = receipt_in(answer.body);
    const auto& waited_for = list_of(receipt, "tracesLeftOn");
    if (!waited_for.empty() && i == kTracePolls / 6) {
      session.note(fmt::format("the data is removed; waiting for {} to erase the keys\n", joined(waited_for, ", ")));
    }
    if (!waited_for.empty() && i < kTracePolls && session.client.pause(kPoll)) continue;
    session.terminal.out(answer.value.receipt + "\n");
    session.note(backups_text(receipt));
    return revoked != static_cast<int>(Exit::ok) ? revoked : purged;
  }
}

std::string destruction_text(const Session&, const doc::DestructionPlan& plan) {
  std::string out;
  for (const std::string& name : plan.keys.value_or(std::vector<std::string>())) out += fmt::format("keys\t{}\n", name);
  for (const std::string& name : plan.buckets) out += fmt::format("buckets\t{}\n", name);
  return out;
}

}  // namespace

int kms_list(Session& session) {
  const auto reply = call(session, doc::kListEncryptionKeys);
  const int shown = show(session, reply, [](const Session& s, const doc::EncryptionKeyList& list) {
    Table table({"KEY", "STATE", "VERSION", "OLDER IN USE", "BUCKETS", "CREATED", "ID"});
    table.spare({"CREATED", "ID"});
    for (const doc::EncryptionKey& key : list.items) {
      table.add({key.name, key.state, std::to_string(key.version), std::to_string(key.older_versions.size()),
                 std::to_string(key.buckets.value_or(0)), ago(key.created, s.clock.wall()), key.id});
    }
    return table;
  });
  if (const auto& progress = reply.value.rewrapping; progress && !progress->ended) {
    session.note(fmt::format("rewrapping: {} of {} data keys so far\n", progress->rewrapped, progress->seen));
  }
  return shown;
}

int kms_show(Session& session, Answer answer) {
  return show(session, Reply<doc::EncryptionKey>(std::move(answer)), [](const Session&, const doc::EncryptionKey& key) {
    const std::string deletion = key.deletion ? fmt::format("deletion\t{}\n", iso_date(key.deletion->micros)) : "";
    return fmt::format("id\t{}\nname\t{}\nstate\t{}\ncreated\t{}\n{}version\t{}\n", key.id, key.name, key.state,
                       iso_date(key.created.micros), deletion, key.version);
  });
}

int kms_destroy(Session& session, const std::string& key, const std::string& confirm, BackupsWish backups) {
  if (const int checked = check_backups(session, backups); checked != static_cast<int>(Exit::ok)) return checked;
  const auto found = call(session, doc::kGetEncryptionKey, {key});
  if (found.exit != Exit::ok) return session.fail(found);
  const std::string& name = found.value.name;
  if (!is_meant(name, confirm)) return not_meant(session, name);
  return follow_order(session, call(session, doc::kDestroyEncryptionKey, {found.value.id}), backups);
}

int destroy(Session& session, const DestructionWish& wish) {
  const doc::DestructionRequest order{wish.tenant, doc::text_if_set(wish.bucket), doc::text_if_set(wish.object),
                                      session.options.dry_run};
  if (const int checked = check_backups(session, wish.backups); checked != static_cast<int>(Exit::ok)) return checked;
  if (session.options.dry_run)
    return show(session, Reply<doc::DestructionPlan>(answer_to(session, doc::kDestroyData, {}, order)), destruction_text);
  const std::string& name = !wish.object.empty() ? wish.object : !wish.bucket.empty() ? wish.bucket : wish.tenant;
  if (!is_meant(name, wish.confirm)) return not_meant(session, name);
  return follow_order(session, answer_to(session, doc::kDestroyData, {}, order), wish.backups);
}

namespace {

std::string tenant_plan_text(const Session& session, const doc::TenantDestructionPlan& plan) {
  std::string out = fmt::format("tenant\t{}\nusers\t{}\nobjects\t{}\nsize\t{}\n", plan.tenant, plan.users,
                                count_text(plan.objects), size_text(session, {plan.bytes}));
  return out + destruction_text(session, {plan.keys, plan.buckets});
}

}  // namespace

int tenant_delete_with_data(Session& session, const std::string& name, const std::string& confirm, BackupsWish backups) {
  if (const int checked = check_backups(session, backups); checked != static_cast<int>(Exit::ok)) return checked;
  const Reply<doc::TenantDestructionPlan> plan = answer_to(session, doc::kDestroyTenant, {name}, {/*dry_run=*/true});
  if (session.options.dry_run) return show(session, plan, tenant_plan_text);
  // The job of a tenant that is gone still has its receipt.
  if (plan.exit != Exit::ok && (plan.exit != Exit::not_found || confirm.empty())) return session.fail(plan);
  if (plan.exit == Exit::ok) {
    session.note(fmt::format("tenant {} will be deleted for good. Users: {}, buckets: {}, objects: {}, size: {}\n", name,
                             plan.value.users, plan.value.buckets.size(), count_text(plan.value.objects),
                             size_text(session, {plan.value.bytes})));
  }
  if (!is_meant(name, confirm)) return not_meant(session, name);
  return follow_order(session, answer_to(session, doc::kDestroyTenant, {name}), backups);
}

int receipt_key(Session& session) {
  return show(session, call(session, doc::kGetReceiptKey), [](const Session&, const auto& key) { return key.public_key + "\n"; });
}

int receipt_show(Session& session, const std::string& id) {
  const auto answer = call(session, doc::kGetReceipt, {id});
  const int shown = session.show(answer, [](const auto&) { return std::string(); });
  // Unescaped, as it was signed.
  if (answer.exit == Exit::ok && !session.options.json) session.terminal.out(answer.value.receipt + "\n");
  if (answer.exit == Exit::ok) session.note(backups_text(receipt_in(answer.body)));
  return shown;
}

int receipt_verify(Session& session, const std::string& file, const std::string& key) {
  constexpr std::size_t kReceiptBytesMax = 16 << 20;
  const auto text = read_text_file(file, kReceiptBytesMax);
  if (!text) return session.fail(Exit::usage, text.error().message);
  const std::string line(strip(strip(*text).substr(0, strip(*text).find('\n'))));
  boost::system::error_code code;
  const auto parsed = boost::json::parse(line, code);
  const bool receipt = !code && parsed.is_object() && text_of(parsed.get_object(), "kind") == "DestructionReceipt";
  if (!receipt || !gateway::audit::is_signed(line, key)) {
    return session.fail(Exit::no_change, "the receipt is not valid or was not signed with that key");
  }
  session.terminal.out("genuine\n");
  return static_cast<int>(Exit::ok);
}

}  // namespace gabion::admin
