// Remote storage classes: class set --remote, show, verify, recall, accept and abandon.
#include <fmt/format.h>

#include "common/text.h"
#include "server/admin/tiers/tier_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"
#include "tools/admin/confirm.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr Duration kRecallStall = std::chrono::seconds(30);

struct TierOptions {
  std::string name, code, remote, confirm, read = "1%", tenant = "default";
  std::optional<std::string> remote_class, bucket;
  std::optional<std::uint64_t> keep_deleted;

  std::string path() const { return filled_path(doc::kGetTier.path, {name}); }
};

std::string tier_text(Session& session, const doc::Tier& tier) {
  session.warn_of(tier.notes);
  std::string out = fmt::format("{} at {}: {}\nobjects    {} with {}; {} wait to be moved\nat remote  {}, stored as {}\n",
                                tier.name, tier.remote, doc::word_of(tier.state), tier.objects, session.size(tier.bytes),
                                tier.waiting_objects + tier.failing_objects, session.size(tier.remote_bytes),
                                session.size(tier.remote_stored_bytes));
  if (const doc::TierVerification& last = tier.verification; last.finished) {
    out += fmt::format("verified   {}: {} blocks, {} of them read, {} not reached; {} objects unreadable\n",
                       ago(last.finished, session.clock.wall()), last.blocks, last.blocks_read, last.unchecked_blocks,
                       last.lost_objects);
  }
  return tier.problems.empty() ? out : out + "problem    " + joined(tier.problems, "\nproblem    ") + "\n";
}

int print_tier(Session& session, const boost::json::object& tier) {
  return show(session, Reply<doc::Tier>({Exit::ok, "", tier}), tier_text);
}

int define_class(Session& session, const TierOptions& given) {
  if (given.code.empty() == given.remote.empty()) return session.fail(Exit::usage, "give either K+M or --remote REMOTE/BUCKET");
  if (given.remote.empty()) return class_set(session, given.name, given.code);
  if (session.options.dry_run || !session.options.plan_id.empty()) {
    return session.fail(Exit::usage, "a remote class has no plan: defining it moves no data");
  }
  return show(session, call(session, doc::kSetTier, {given.name}, {given.remote, given.remote_class, given.keep_deleted}),
              tier_text);
}

int follow_verification(Session& session, const TierOptions& given, const Answer& started) {
  if (started.exit != Exit::ok) return session.fail(started);
  const auto end = [&](const boost::json::object& tier) -> std::optional<int> {
    MemberReader reader;
    const doc::TierVerification last = reader.read(tier, &doc::Tier::verification);
    if (reader.failure()) return session.fail(*reader.failure());
    if (last.running) return std::nullopt;
    const int shown = print_tier(session, tier);
    if (last.lost_objects != 0) {
      if (!session.options.json) repair_lost(session);
      return session.fail(Exit::job_failed,
                          "objects are unreadable. Check that the remote is the right server, then restore in place what `gabion "
                          "admin repair lost` lists");
    }
    return last.unchecked_blocks == 0 ? shown : session.fail(Exit::partial, "not all blocks could be checked");
  };
  const auto line = [&](const boost::json::object&) { return "verifying " + given.name; };
  return follow(session, {given.path(), "the verification", "gabion admin class show " + given.name, line, end});
}

int verify_class(Session& session, const TierOptions& given) {
  std::string_view share = trim(given.read);
  if (share.ends_with('%')) share.remove_suffix(1);
  const auto read_percent = parse_u64(trim(share));
  if (!read_percent || *read_percent > 100) return session.fail(Exit::usage, "--read takes a whole percentage from 0% to 100%");
  return follow_verification(session, given, call(session, doc::kVerifyTier, {given.name}, {read_percent}));
}

int recall_class(Session& session, const TierOptions& given) {
  const auto order = given.bucket ? doc::TierRecallOrder{given.tenant, given.bucket} : doc::TierRecallOrder();
  const Answer started = call(session, doc::kRecallTier, {given.name}, order);
  if (started.exit != Exit::ok) return session.fail(started);
  std::uint64_t left = 0;
  TimePoint progressed = session.clock.now();
  const auto end = [&](const boost::json::object& tier) -> std::optional<int> {
    MemberReader reader;
    const doc::TierState state = reader.read(tier, &doc::Tier::state);
    if (reader.failure()) return session.fail(*reader.failure());
    if (state == doc::TierState::active && !given.bucket) return session.fail(Exit::conflict, "`class set` has ended the recall");
    if (state != doc::TierState::recalling) return print_tier(session, tier);
    const auto now = read_leniently<doc::Tier>(tier);
    if (std::exchange(left, now.remote_bytes) != now.remote_bytes || now.failing_objects == 0) progressed = session.clock.now();
    if (session.clock.now() < progressed + kRecallStall) return std::nullopt;
    print_tier(session, tier);
    return session.fail(Exit::job_failed, "some objects cannot be recalled now; the cluster keeps trying");
  };
  const auto line = [&](const boost::json::object& tier) {
    return session.size(read_leniently<doc::Tier>(tier).remote_bytes) + " are at the remote";
  };
  return follow(session, {given.path(), "the recall", "gabion admin class show " + given.name, line, end});
}

int accept_class(Session& session, const TierOptions& given) {
  if (!is_meant(given.name, given.confirm, "what only another copy of this cluster needs of the remote"))
    return not_meant(session, given.name);
  return follow_verification(session, given, call(session, doc::kAcceptTier, {given.name}));
}

int abandon_class(Session& session, const TierOptions& given) {
  return session.show(call(session, doc::kAbandonTier, {given.name}), [&](const boost::json::object&) {
    return "the deleted blocks of " + given.name + " stay at its remote\n";
  });
}

}  // namespace

CLI::App* add_class_set_command(CLI::App& noun, const AddVerb& verb) {
  const auto given = std::make_shared<TierOptions>();
  CLI::App* const set = verb(&noun, "set", "Define a storage class by an erasure code or on another S3 server, or change it",
                             [given](Session& session) { return define_class(session, *given); });
  set->add_option(
         "CLASS", given->name,
         "STANDARD, STANDARD_IA, ONEZONE_IA, INTELLIGENT_TIERING, GLACIER_IR, REDUCED_REDUNDANCY; with --remote also GLACIER, "
         "DEEP_ARCHIVE")
      ->required();
  set->add_option("K+M", given->code,
                  "number of data and parity shards, each on a different drive, e.g. 8+3; for STANDARD also auto");
  CLI::Option* const remote = set->add_option("--remote", given->remote, "REMOTE/BUCKET[/PREFIX] that stores the blocks");
  set->add_option("--remote-class", given->remote_class, "storage class of the blocks at the remote")->needs(remote);
  set->add_option("--keep-deleted", given->keep_deleted, "how long deleted blocks stay at the remote; default: 7d")
      ->transform(typed_seconds())
      ->needs(remote);
  return set;
}

void add_tier_commands(CLI::App& noun, const AddVerb& verb) {
  const auto given = std::make_shared<TierOptions>();
  const auto add = [&](const char* name, const char* help, int (*run)(Session&, const TierOptions&)) {
    CLI::App* const command = verb(&noun, name, help, [given, run](Session& session) { return run(session, *given); });
    command->add_option("CLASS", given->name)->required();
    return command;
  };
  add("show", "Show the state of a remote class",
      [](Session& session, const TierOptions& of) { return show(session, call(session, doc::kGetTier, {of.name}), tier_text); });
  add("verify", "Check that the remote has every block of a class, and name the damaged objects", verify_class)
      ->add_option("--read", given->read, "share of the blocks to download and decrypt")
      ->capture_default_str();
  CLI::App* const recall = add("recall", "Bring the objects of a remote class back to STANDARD", recall_class);
  CLI::Option* const bucket = recall->add_option("--bucket", given->bucket, "only those of this bucket or disk");
  recall->add_option("--tenant", given->tenant, "tenant of the bucket")->capture_default_str()->needs(bucket);
  add("accept", "Continue with a remote that is not as this cluster left it, and verify it", accept_class)
      ->add_option("--confirm", given->confirm, "the name of the class, instead of typing it when asked");
  add("abandon", "Stop erasing the deleted blocks of a removed class whose remote is gone", abandon_class);
}

}  // namespace gabion::admin
