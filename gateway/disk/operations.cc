// POST /operations. Each operation is a call of its own, and they run together so that they share commits.
#include <map>

#include "gateway/disk/operation.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/files/steps.h"
#include "gateway/files/trash.h"
#include "gateway/objects/page_memory.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::disk {
namespace {

using metadata::Version;
using objects::Entry;
using Kind = Operation::Kind;

constexpr int kPlacingAttempts = 4;                     // while the folders above a node are being moved
constexpr WallMicros kReplacementMicros = 600'000'000;  // between the deletion of a file and the move that replaces it
constexpr std::size_t kResultBytes = 512;               // of one operation, in the response

task<Outcome<ByteView>> give(ByteView bytes) { co_return bytes; }

objects::Step step_of(Kind kind) {
  switch (kind) {
    case Kind::mkdir: return {"CreateFolder", "PUT", {}};
    case Kind::put: return {"PutObject", "PUT", {}};
    case Kind::move: return {"MoveNode", "PUT", {}};
    case Kind::remove: return {"DeleteNode", "DELETE", {}};
    case Kind::restore: return {"RestoreNode", "PUT", {}};
    case Kind::revert: return {"RevertFile", "PUT", {}};
    case Kind::keep: return {"KeepFolder", "PUT", {}};
    case Kind::copy: break;
  }
  return {"CopyNode", "PUT", {}};
}

// How far the authors of a batch's deletions have seen the disk, by their cursors.
using Sights = std::map<std::optional<std::string>, Outcome<std::uint64_t>>;

task<Sights> read_sights(const objects::Layer& layer, const Request& request, const std::vector<Operation>& operations) {
  Sights sights;
  for (const Operation& op : operations) {
    if ((!op.seen && !op.recursive) || sights.contains(op.seen)) continue;
    auto sequence = co_await layer.trees.sequence_at(request, op.seen);
    sights.emplace(op.seen, std::move(sequence));
  }
  co_return sights;
}

struct Performance {
  const objects::Layer& layer;
  objects::InnerCall& call;
  const Operation& op;
  const Sights& sights;

  task<Outcome<Version>> run() const {
    call.token = op.token;
    // Only the last step of these has the token, and the others must not be repeated.
    if (op.recursive || op.kind == Kind::restore || op.kind == Kind::copy) {
      CO_TRY(auto earlier, co_await layer.trees.find_result(call));
      if (earlier) co_return *std::move(earlier);
    }
    for (int attempt = 1;; ++attempt) {
      auto result = co_await once();
      if (result) co_return result;
      CO_TRY(auto earlier, co_await layer.trees.find_result(call));
      if (earlier) co_return *std::move(earlier);
      const bool has_moved = result.error().code == &objects::kNodeMoved || result.error().code == &objects::kParentMoved;
      if (!has_moved || attempt == kPlacingAttempts || op.kind == Kind::copy) co_return result;
    }
  }

  task<Outcome<Version>> once() const {
    switch (op.kind) {
      case Kind::mkdir: return make_folder();
      case Kind::put: return put();
      case Kind::move: return move();
      case Kind::remove: return remove();
      case Kind::restore: return restore();
      case Kind::revert: return revert();
      case Kind::keep: return keep();
      case Kind::copy: break;
    }
    return copy();
  }

  task<Outcome<std::string>> target() const {
    CO_TRY(std::string path, co_await resolve(layer, call, op.place));
    call.set_key(path);
    co_return path;
  }

  task<Outcome<Entry>> subject() const {
    const auto ref = objects::NodeRef::by_id(op.node);
    CO_TRY(Entry entry, co_await layer.trees.find(call, ref));
    call.set_key(entry.path());
    if (op.if_revision && *op.if_revision != entry.state().revision()) co_return Failure(objects::kStaleRevision);
    co_return entry;
  }

  task<Outcome<Version>> make_folder() const {
    CO_TRY(const std::string path, co_await target());
    co_return co_await files::make_folder(layer, call, path, op.node, op.place.parent);
  }

  task<Outcome<Version>> put() const {
    if (op.place.name.ends_with('/')) co_return Failure(objects::kInvalidName, "The name of a file cannot end with '/'.");
    files::NewFile file;
    CO_TRY(file.path, co_await target());
    file.length = op.data.size();
    file.options = op.write;
    objects::ByteSource source = [rest = as_bytes(op.data)]() mutable { return give(std::exchange(rest, ByteView())); };
    co_return co_await files::store_file(layer, call, std::move(source), std::move(file));
  }

  // The named key of the file that a move replaces. A sync client deletes that file first.
  task<Outcome<objects::EncryptionChoice>> replaced_key(const std::string& path) const {
    const auto ref = objects::NodeRef::by_path(path);
    const objects::PageQuery newest({}, 2);
    const auto history = co_await layer.trees.history(call, ref, newest);
    if (!history && history.error().code->status >= 500) co_return history.error();
    if (!history || history->entries.empty()) co_return objects::EncryptionChoice();
    const Version& top = history->entries.front().version();
    const bool is_expected = !op.replaced.has_if_sequence() || op.replaced.if_sequence() == top.sequence();
    const bool replaces =
        top.delete_marker() ? layer.clock().wall() < top.modified_us() + kReplacementMicros : !op.replaced.if_none_match_any();
    if (!is_expected || !replaces) co_return objects::EncryptionChoice();
    co_return files::same_named_key(layer, call, top.delete_marker() ? history->entries.back().version() : top);
  }

  task<Outcome<Version>> move() const {
    CO_TRY(const Entry entry, co_await subject());
    objects::Move wanted;
    wanted.from = entry.path();
    CO_TRY(wanted.to, co_await target());
    if (entry.state().is_folder()) wanted.to.push_back('/');
    if (wanted.from == wanted.to) co_return entry.version();
    call.set_detail(wanted.from);
    wanted.source.set_if_node(op.node);
    if (op.if_revision) wanted.source.set_if_sequence(*op.if_revision);
    wanted.target = op.replaced;
    CO_TRY(const objects::EncryptionChoice key, co_await replaced_key(wanted.to));
    call.token.clear();  // it belongs to the move itself
    const Outcome<> keyed = co_await files::take_over_key(layer, call, entry, key, wanted);
    call.token = op.token;
    CO_CHECK(keyed);
    co_return co_await files::move(layer, call, wanted);
  }

  task<Outcome<Version>> remove() const {
    CO_TRY(const Entry entry, co_await subject());
    files::DeleteOptions options;
    options.if_revision = op.if_revision;
    options.recursive = op.recursive;
    options.deletion = op.deletion.value_or("");
    if (op.seen || (op.recursive && entry.state().is_folder())) {
      CO_TRY(options.seen, Outcome<std::uint64_t>(sights.at(op.seen)));
    }
    CO_CHECK(co_await files::remove(layer, call, entry, options));
    co_return Version();
  }

  task<Outcome<Version>> keep() const {
    CO_TRY(const Entry entry, co_await subject());
    if (!entry.state().is_folder()) co_return invalid("Only a folder can be kept.");
    CO_CHECK(co_await layer.trees.keep_folder(call, entry));
    co_return entry.version();
  }

  task<Outcome<Version>> restore() const {
    call.set_key(op.place.name);
    CO_TRY(const Entry entry, co_await files::restore(layer, call, op.place.name, op.deletion, op.node));
    co_return entry.version();
  }

  task<Outcome<Version>> revert() const {
    CO_TRY(const Entry entry, co_await subject());
    if (entry.state().is_folder()) co_return invalid("Only a file has a history.");
    const objects::ObjectRef earlier(entry.path(), objects::revision_text(call.version_ids, op.revision));
    co_return co_await files::revert(layer, call, entry, earlier, op.if_revision);
  }

  task<Outcome<Version>> copy() const {
    const objects::BucketRef from = op.disk.empty() ? files::disk_of(call) : objects::BucketRef::parse(op.disk);
    const auto ref = objects::NodeRef::by_id(op.node);
    const auto look_up = [&](const objects::Call& reader) { return layer.trees.find(reader, ref); };
    CO_TRY(const Entry entry, co_await files::run_step(layer, call, from, objects::Step("GetNode", "GET", {}), look_up));
    CO_TRY(const std::string path, co_await target());
    call.set_detail(from.name + "/" + entry.path());
    if (entry.state().is_folder()) co_return co_await files::copy_folder(layer, call, from, entry, path, op.place.parent);
    objects::WriteOptions options;
    options.conditions.emplace().set_if_none_match_any(true);
    if (op.place.parent) options.conditions->set_if_parent(*op.place.parent);
    co_return co_await files::copy_file(layer, call, from, entry, std::nullopt, path, std::move(options));
  }
};

json::object result_json(const OpaqueIds& ids, Kind kind, const Outcome<Version>& result) {
  if (result) return kind == Kind::remove ? json::object() : written_json(ids, *result);
  return failed_item_json(result.error());
}

task<Outcome<std::vector<Operation>>> read_operations(Request& request) {
  std::string attached;
  CO_TRY(const json::object body, co_await request.read_json(kBatchBytesMax, &attached));
  co_return parse_operations(request.version_ids, body, attached);
}

}  // namespace

task<Outcome<>> run_operations(const Service& service, Request& request) {
  CO_TRY(const std::vector<Operation> operations, co_await read_operations(request));
  http::ResponseHold hold(request.exchange.response_account());
  CO_CHECK(co_await objects::reserve_for_response(request, hold, operations.size() * kResultBytes));
  request.allow_early_response();
  const objects::BucketRef disk = files::disk_of(request);
  const Sights sights = co_await read_sights(service.layer, request, operations);
  json::array results(operations.size());
  const auto run_one = [&](std::size_t i) -> task<void> {
    const auto work = [&](objects::InnerCall& call) -> task<Outcome<Version>> {
      const Performance performance{service.layer, call, operations[i], sights};
      co_return co_await performance.run();
    };
    const auto result = co_await files::run_step(service.layer, request, disk, step_of(operations[i].kind), work);
    results[i] = result_json(request.version_ids, operations[i].kind, result);
  };
  co_await files::run_together(request, operations.size(), run_one);
  json::object body;
  body["results"] = std::move(results);
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
