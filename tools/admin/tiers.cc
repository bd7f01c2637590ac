// Remote storage classes: class set --remote, show, verify, recall, accept and abandon.
#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"
#include "tools/admin/change.h"
#include "tools/admin/command_line.h"
#include "tools/admin/commands.h"
#include "tools/admin/confirm.h"

namespace gabion::admin {
namespace {

constexpr Duration kRecallStall = std::chrono::seconds(30);

struct TierWish {
  std::string name, code, remote, confirm, read = "1%", tenant = "default";
  std::optional<std::string> remote_class, bucket;
  std::optional<std::uint64_t> keep_deleted;

  std::string path() const { return "tiers/" + percent_encode(name, Slash::encode); }
};

std::string tier_text(const Session& session, const boost::json::object& tier) {
  const auto& last = object_of(tier, "verification");
  std::string out =
      fmt::format("{} at {}: {}\nobjects    {} with {}; {} wait to be moved\nat remote  {}, stored as {}\n",
                  text_of(tier, "name"), text_of(tier, "remote"), text_of(tier, "state"), number_of(tier, "objects"),
                  session.size_of(tier, "bytes"), number_of(tier, "waitingObjects") + number_of(tier, "failingObjects"),
                  session.size_of(tier, "remoteBytes"), session.size_of(tier, "remoteStoredBytes"));
  if (last.contains("finished")) {
    out += fmt::format("verified   {}: {} blocks, {} of them read, {} not reached; {} objects unreadable\n",
                       ago(text_of(last, "finished"), session.clock.wall()), number_of(last, "blocks"),
                       number_of(last, "blocksRead"), number_of(last, "uncheckedBlocks"), number_of(last, "lostObjects"));
  }
  const auto& problems = list_of(tier, "problems");
  return problems.empty() ? out : out + "problem    " + joined(problems, "\nproblem    ") + "\n";
}

int print_tier(Session& session, const Answer& answer) {
  return session.show(answer, [&](const boost::json::object& tier) { return tier_text(session, tier); });
}

int print_tier(Session& session, const boost::json::object& tier) {
  Answer answer;
  answer.body = tier;
  return print_tier(session, answer);
}

int define_class(Session& session, const TierWish& wish) {
  if (wish.code.empty() == wish.remote.empty()) return session.fail(Exit::usage, "give either K+M or --remote REMOTE/BUCKET");
  if (wish.remote.empty()) return class_set(session, wish.name, wish.code);
  if (session.options.dry_run || !session.options.plan_id.empty()) {
    return session.fail(Exit::usage, "a remote class has no plan: defining it moves no data");
  }
  boost::json::object body;
  body["remote"] = wish.remote;
  if (wish.remote_class) body["remoteClass"] = *wish.remote_class;
  if (wish.keep_deleted) body["keepDeletedSeconds"] = *wish.keep_deleted;
  return print_tier(session, session.client.post(wish.path(), body));
}

int follow_verification(Session& session, const TierWish& wish, const Answer& started) {
  if (started.exit != Exit::ok) return session.fail(started);
  const auto end = [&](const boost::json::object& tier) -> std::optional<int> {
    const auto& last = object_of(tier, "verification");
    if (flag_of(last, "running")) return std::nullopt;
    const int shown = print_tier(session, tier);
    if (number_of(last, "lostObjects") != 0) {
      if (!session.options.json) repair_lost(session);
      return session.fail(Exit::job_failed,
                          "objects are unreadable. Check that the remote is the right server, then restore in place what `gabion "
                          "admin repair lost` lists");
    }
    return number_of(last, "uncheckedBlocks") == 0 ? shown : session.fail(Exit::partial, "not all blocks could be checked");
  };
  const auto line = [&](const boost::json::object&) { return "verifying " + wish.name; };
  return follow(session, {wish.path(), "the verification", "gabion admin class show " + wish.name, line, end});
}

int verify_class(Session& session, const TierWish& wish) {
  std::string_view share = trim(wish.read);
  if (share.ends_with('%')) share.remove_suffix(1);
  const auto read_percent = parse_u64(trim(share));
  if (!read_percent || *read_percent > 100) return session.fail(Exit::usage, "--read takes a whole percentage from 0% to 100%");
  boost::json::object body;
  body["readPercent"] = *read_percent;
  return follow_verification(session, wish, session.client.post(wish.path() + "/verify", body));
}

int recall_class(Session& session, const TierWish& wish) {
  boost::json::object body;
  if (wish.bucket) body = {{"tenant", wish.tenant}, {"bucket", *wish.bucket}};
  const Answer started = session.client.post(wish.path() + "/recall", body);
  if (started.exit != Exit::ok) return session.fail(started);
  std::uint64_t left = 0;
  TimePoint progressed = session.clock.now();
  const auto end = [&](const boost::json::object& tier) -> std::optional<int> {
    const std::string state = text_of(tier, "state");
    if (state == "active" && !wish.bucket) return session.fail(Exit::conflict, "`class set` has ended the recall");
    if (state != "recalling") return print_tier(session, tier);
    const std::uint64_t before = std::exchange(left, number_of(tier, "remoteBytes"));
    if (before != left || number_of(tier, "failingObjects") == 0) progressed = session.clock.now();
    if (session.clock.now() < progressed + kRecallStall) return std::nullopt;
    print_tier(session, tier);
    return session.fail(Exit::job_failed, "some objects cannot be recalled now; the cluster keeps trying");
  };
  const auto line = [&](const boost::json::object& tier) { return session.size_of(tier, "remoteBytes") + " are at the remote"; };
  return follow(session, {wish.path(), "the recall", "gabion admin class show " + wish.name, line, end});
}

int accept_class(Session& session, const TierWish& wish) {
  if (!is_meant(wish.name, wish.confirm, "what only another copy of this cluster needs of the remote"))
    return not_meant(session, wish.name);
  return follow_verification(session, wish, session.client.post(wish.path() + "/accept", {}));
}

int abandon_class(Session& session, const TierWish& wish) {
  return session.show(session.client.post(wish.path() + "/abandon", {}),
                      [&](const boost::json::object&) { return "the deleted blocks of " + wish.name + " stay at its remote\n"; });
}

}  // namespace

CLI::App* add_class_set_command(CLI::App& noun, const AddVerb& verb) {
  const auto wish = std::make_shared<TierWish>();
  CLI::App* const set = verb(&noun, "set", "Define a storage class by an erasure code or on another S3 server, or change it",
                             [wish](Session& session) { return define_class(session, *wish); });
  set->add_option(
         "CLASS", wish->name,
         "STANDARD_IA, ONEZONE_IA, INTELLIGENT_TIERING, GLACIER_IR, REDUCED_REDUNDANCY; with --remote also GLACIER, DEEP_ARCHIVE")
      ->required();
  set->add_option("K+M", wish->code, "number of data and parity shards, each on a different drive, e.g. 8+3");
  CLI::Option* const remote = set->add_option("--remote", wish->remote, "REMOTE/BUCKET[/PREFIX] that stores the blocks");
  set->add_option("--remote-class", wish->remote_class, "storage class of the blocks at the remote")->needs(remote);
  set->add_option("--keep-deleted", wish->keep_deleted, "how long deleted blocks stay at the remote; default: 7d")
      ->transform(typed_seconds())
      ->needs(remote);
  return set;
}

void add_tier_commands(CLI::App& noun, const AddVerb& verb) {
  const auto wish = std::make_shared<TierWish>();
  const auto add = [&](const char* name, const char* help, int (*run)(Session&, const TierWish&)) {
    CLI::App* const command = verb(&noun, name, help, [wish, run](Session& session) { return run(session, *wish); });
    command->add_option("CLASS", wish->name)->required();
    return command;
  };
  add("show", "Show the state of a remote class",
      [](Session& session, const TierWish& of) { return print_tier(session, session.client.get(of.path())); });
  add("verify", "Check that the remote has every block of a class, and name the damaged objects", verify_class)
      ->add_option("--read", wish->read, "share of the blocks to download and decrypt")
      ->capture_default_str();
  CLI::App* const recall = add("recall", "Bring the objects of a remote class back to STANDARD", recall_class);
  CLI::Option* const bucket = recall->add_option("--bucket", wish->bucket, "only those of this bucket or disk");
  recall->add_option("--tenant", wish->tenant, "tenant of the bucket")->capture_default_str()->needs(bucket);
  add("accept", "Continue with a remote that is not as this cluster left it, and verify it", accept_class)
      ->add_option("--confirm", wish->confirm, "the name of the class, instead of typing it when asked");
  add("abandon", "Stop erasing the deleted blocks of a removed class whose remote is gone", abandon_class);
}

}  // namespace gabion::admin
