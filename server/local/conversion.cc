#include "server/local/conversion.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/store/plaintext.h"
#include "server/cluster/authority_change.h"
#include "server/keys/small_file.h"

namespace gabion::serve {
namespace {

using Exposure = metadata::cluster::DriveExposure;

constexpr Duration kListTime = std::chrono::seconds(3), kConversionPause = std::chrono::seconds(5);

// Nodes on one machine would lose their host keys together.
bool has_distant_peer(const std::vector<doc::Node>& nodes, NodeId self) {
  const auto own = std::ranges::find(nodes, to_string(self), &doc::Node::name);
  return own != nodes.end() && own->machine &&
         std::ranges::any_of(nodes, [&](const doc::Node& node) { return node.machine && node.machine != own->machine; });
}

// Only the leader knows them all.
task<Result<std::vector<doc::Node>>> list_nodes(AdminAnswers& api, Context ctx) {
  AdminRequest request;
  request.method = "GET";
  request.path = "/admin/v1/nodes";
  CO_TRY(const auto body, answered_body(co_await api.answer(ctx, std::move(request))));
  doc::NodeList list;
  if (!doc::Reader(doc::Reading::exact).read_members(body, list))
    co_return Error(Errc::corrupt, "the list of nodes is malformed");
  co_return std::move(list.items);
}

Result<metadata::PlaintextBytes> measure_drive(Disk& drive, const NodeKey& key) {
  TRY(metadata::PlaintextBytes bytes, metadata::measure_plaintext(drive));
  if (needs_rewriting(drive, kMembershipFile, key)) ++bytes.states;
  return bytes;
}

}  // namespace

Conversion::Conversion(Needs needs)
    : Periodic(needs.node.clock, {"conversion", "the encryption of the drives is waiting", std::chrono::seconds(1)}),
      needs_(std::move(needs)),
      node_(needs_.node) {}

std::vector<LocalDrive*> Conversion::unconverted() const {
  std::vector<LocalDrive*> drives;
  for (const auto& drive : node_.drives.all()) {
    if (drive->up && !needs_.keeper.is_converted(drive->id())) drives.push_back(drive.get());
  }
  return drives;
}

Exposure Conversion::exposure() const {
  Exposure out;
  out.set_cause(needs_.keeper.exposure());
  out.set_has_master_key(needs_.keeper.has_master_key());
  if (out.cause() != Exposure::NOT_ENCRYPTED && plaintext_bytes_.value_or(1) != 0 && !unconverted().empty()) {
    out.set_cause(Exposure::CONVERTING);
    out.set_plaintext_bytes(plaintext_bytes_.value_or(0));
  }
  return out;
}

task<Result<void>> Conversion::step(Context ctx) {
  if (needs_.keeper.exposure() == Exposure::NOT_ENCRYPTED) co_return Result<void>();
  if (auto drives = unconverted(); !drives.empty()) co_return co_await convert(std::move(drives));
  plaintext_bytes_ = 0;
  const KeyNotes& notes = needs_.keeper.notes();
  const bool awaits_rotation = !notes.exposed_master_keys().empty() || !notes.exposed_authority().empty();
  const bool awaits_peer = needs_.keeper.exposure() == Exposure::CODE_NOT_SAVED && node_.state().nodes_size() > 1;
  if (!awaits_rotation && !awaits_peer) co_return Result<void>();
  rest(kConversionPause);
  ctx.deadline = node_.clock.now() + kListTime;
  CO_TRY(auto nodes, co_await list_nodes(needs_.api(), ctx));
  if (has_distant_peer(nodes, node_.self)) needs_.keeper.note_distant_peer();
  co_return awaits_rotation ? co_await rotate(ctx, std::move(nodes)) : Result<void>();
}

// Each checkpoint encrypts some tables, and copies them to the other drives. The audit log converts itself.
task<Result<void>> Conversion::convert(std::vector<LocalDrive*> drives) {
  const std::uint64_t audit = node_.audit ? node_.audit->plaintext_bytes() : 0;
  metadata::PlaintextBytes sum;
  for (LocalDrive* const drive : drives) {
    auto measure = [drive, key = node_.key] { return measure_drive(drive->disk, key); };
    CO_TRY(const metadata::PlaintextBytes bytes, co_await offload(node_.readers.get_executor(), std::move(measure)));
    if (bytes.states + bytes.log + audit == 0) needs_.keeper.note_converted(drive->id());
    sum.states += bytes.states;
    sum.log += bytes.log;
  }
  const auto before = std::exchange(plaintext_bytes_, sum.states + sum.log + audit);
  if (before.value_or(0) != 0 && plaintext_bytes_ == 0U) LOG(info, "serve", "this node's drives are encrypted");
  if (sum.states + sum.log == 0) co_return Result<void>();
  if (before == plaintext_bytes_) rest(kConversionPause);  // something holds it up, such as a full drive
  CO_CHECK(co_await node_.membership.save());
  if (node_.member() == nullptr) co_return Result<void>();
  if (sum.log != 0) co_return co_await node_.member()->forget_erased({});
  co_await node_.member()->checkpoint();
  co_return Result<void>();
}

// The new keys must not reach a drive that is still in plaintext.
task<Result<void>> Conversion::rotate(Context ctx, std::vector<doc::Node> nodes) {
  std::erase_if(nodes, [](const doc::Node& node) { return node.state == doc::Presence::out && !node.awaited; });
  if (!std::ranges::all_of(nodes, [](const doc::Node& node) { return node.encrypted == true; })) co_return Result<void>();
  const KeyNotes notes = needs_.keeper.notes();
  // A node that gets the master key from elsewhere must not be given one that its operator lacks.
  const bool may_generate = std::ranges::all_of(nodes, [](const doc::Node& node) { return node.master_key_on_drives == true; }) &&
                            node_.secrets.place->where() == MasterKeyPlace::Where::drives;
  const auto is_exposed = [&notes](const SecretKey& key) {
    return notes.exposed_master_keys().find(fingerprint(key)) != std::string::npos;
  };
  if (may_generate && std::ranges::any_of(node_.secrets.master_key.all(), is_exposed)) {
    const Result<void> begun = co_await needs_.rotate_master_key(ctx);
    co_return begun || begun.error().code == Errc::conflict ? Result<void>() : begun;
  }
  const auto replace_authority = [&](metadata::ClusterState& state) -> Result<void> {
    if (sha256(as_bytes(state.authority_certificate())) != notes.exposed_authority())
      return Error(Errc::already_exists, "it is replaced");
    return begin_authority_change(state, node_.secrets.master_key, node_.clock, node_.rng);
  };
  const auto begun = co_await metadata::cluster::edit_state(node_.cluster_metadata(), ctx, replace_authority);
  if (begun || begun.error().code == Errc::conflict) co_return Result<void>();
  if (begun.error().code != Errc::already_exists) co_return begun.error();
  needs_.keeper.note_rotated();
  co_return Result<void>();
}

}  // namespace gabion::serve
