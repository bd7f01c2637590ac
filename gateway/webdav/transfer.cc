// COPY and MOVE.
#include <fmt/format.h>

#include <string>
#include <utility>

#include "gateway/files/files.h"
#include "gateway/files/trash.h"
#include "gateway/http/content_types.h"
#include "gateway/moves/mover.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/conditions.h"
#include "gateway/webdav/media_types.h"
#include "gateway/webdav/properties.h"
#include "gateway/webdav/set_aside.h"
#include "gateway/webdav/share_names.h"
#include "gateway/webdav/unseen_edits.h"

namespace gabion::gateway::webdav {
namespace {

class Transfer {
 public:
  Transfer(const Service& service, Request& request, const Resource& source, const objects::Entry& entry)
      : service_(service), request_(request), source_(source), entry_(entry), moves_(request.head.method == "MOVE") {}

  // Returns whether something was replaced.
  task<Outcome<bool>> run(Location to, bool overwrites) {
    overwrites_ = overwrites;
    CO_TRY(depth_, parse_depth(request_.head.get("depth")));
    CO_CHECK(check_shape(to));
    if (moves_) CO_CHECK(co_await authorize(service_, request_, "s3:DeleteObject", source_.key()));
    const bool is_within = to.disk == source_.at.disk;
    const bool is_aside = is_within && sets_aside(source_, to.path);
    CO_TRY(const bool replaced, co_await (is_within ? place(request_, std::move(to)) : place_in_other_disk(std::move(to))));
    if (moves_) co_await drop_locks(service_, source_, true, is_aside);
    co_return replaced;
  }

 private:
  Outcome<> check_shape(const Location& to) const {
    const Location& from = source_.at;
    if (source_.is_folder() && (depth_ == Depth::one || (moves_ && depth_ == Depth::zero))) {
      return bad_request("A folder is moved with Depth: infinity, and copied with that or Depth: 0.");
    }
    if (to.path.empty() || (moves_ && from.path.empty())) return Failure(kForbidden, "WebDAV cannot move or replace a disk.");
    return {};
  }

  // A shared folder gives the same files a second URL.
  Outcome<> check_overlap(const objects::KnownBucket& disk, const std::string& path) const {
    if (disk.record.id() != request_.bucket.record.id()) return {};
    std::string from = request_.bucket.full_key(source_.at.path);
    if (from.ends_with('/')) from.pop_back();
    const std::string to = disk.full_key(path);
    if (to == from) return Failure(kForbidden, "The source and the destination are the same.");
    if (source_.is_folder() && is_below(to, from)) return Failure(objects::kMoveIntoItself);
    if (overwrites_ && is_below(from, to)) return Failure(kForbidden, "The destination contains the source.");
    return {};
  }

  task<Outcome<bool>> place_in_other_disk(Location to) {
    const objects::Step step("COPY", "COPY", to.disk, to.path);
    objects::InnerCall call(service_.layer, request_, step);
    const Outcome<> opened = co_await open_disk(service_, call, to.disk);
    Outcome<bool> replaced = false;
    if (opened) {
      replaced = co_await place(call, std::move(to));
    } else {
      replaced = opened.error().code == &objects::kNoSuchDisk ? Failure(kNoParent) : opened.error();
    }
    const Outcome<> result = replaced ? Outcome<>() : Outcome<>(replaced.error());
    co_await call.finish(result);
    co_return replaced;
  }

  task<Outcome<bool>> place(const objects::Call& call, Location to) {
    CO_CHECK(check_overlap(call.bucket, to.path));
    CO_TRY(const Resource target, co_await look_up(service_, call, std::move(to)));
    const std::string key = target.key_for(source_.is_folder());
    CO_CHECK(objects::check_path(key));
    metadata::Preconditions conditions;
    CO_TRY(*conditions.mutable_if_parent(), co_await find_parent(service_, target));
    CO_CHECK(co_await check_conditions(service_, request_, source_, &target));
    if (moves_) CO_CHECK(check_locks(request_, source_, Effect::remove));
    CO_CHECK(check_locks(request_, target, target.entry ? Effect::replace : Effect::create));
    if (target.entry && !overwrites_) co_return exists();
    if (moves_) CO_CHECK(co_await keep_unseen_edit(service_, request_, source_));
    CO_CHECK(co_await keep_unseen_edit(service_, request_, target));
    const bool renames = moves_ && target.at.disk == source_.at.disk;
    // Another request has made this move since the source was looked up.
    if (renames && target.entry && target.entry->state().node() == entry_.state().node()) co_return Failure(kNotFound);
    // A file replaces a file in one step, and the old content stays in its history.
    // A folder from another disk replaces nothing: after a move that has stopped, the destination has the only copy of some
    // files.
    const bool clears = target.entry && (source_.is_folder() ? renames || !moves_ : target.is_folder());
    if (clears) CO_CHECK(co_await clear(target, *target.entry, key));
    conditions.set_if_none_match_any(!overwrites_);
    if (const auto revision = checked_revision(request_, target); revision && source_.is_file()) {
      conditions.set_if_sequence(*revision);
    }
    key_ = inherited_key(service_, target);
    if (source_.is_file()) co_await bring_back(service_, target, conditions, entry_.state().node());
    auto placing = renames ? rename(key, conditions) : moves_ ? move_across(target, conditions) : copy(call, key, conditions);
    const auto placed = co_await std::move(placing);
    if (!placed && clears) co_return co_await after_clearing(target, placed.error(), renames);
    if (!placed) co_return !overwrites_ && placed.error().code == &objects::kNameTaken ? exists() : placed.error();
    if (renames) service_.set_aside.note_move(source_, key, service_.layer.clock().now());
    if (source_.is_file()) co_await note_seen(service_, request_, target, placed->entry().content());
    if (source_.is_file()) co_await correct_type(target, *placed);
    request_.announce(*placed);
    co_return target.entry.has_value();
  }

  // Programs save under a temporary name, which tells no type, and then rename. A failure leaves the type of the source.
  task<void> correct_type(const Resource& target, metadata::Version file) const {
    if (http::guess_content_type(source_.at.path) == http::guess_content_type(target.at.path)) co_return;
    const std::string former(target.is_file() ? target.entry->version().content_type() : "");
    const std::string type = choose_media_type(target.at.path, content_type_of(file), former);
    if (type == content_type_of(file)) co_return;
    file.set_content_type(type);
    const StoredProperties properties = stored_properties(file);
    co_await save_properties(service_, target.call, target.at.path, std::move(file), properties);
  }

  static Failure exists() { return {s3::kPreconditionFailed, "The destination exists, and Overwrite is F."}; }

  task<Outcome<metadata::Version>> move_across(const Resource& target, const metadata::Preconditions& conditions) const {
    moves::Order order;
    order.disk = target.at.disk;
    order.folder = conditions.if_parent();
    moves::Item& item = order.items.emplace_back();
    item.set_node(entry_.state().node());
    item.set_name(target.at.path.substr(objects::folder_of(target.at.path).size()));
    if (const auto revision = checked_revision(request_, source_)) item.set_if_revision(*revision);
    CO_TRY(const auto replaced, co_await find_entry(service_, target.call, target.at.path));
    if (replaced && source_.is_file() && !replaced->state().is_folder() && !conditions.if_none_match_any()) {
      item.set_new_node(replaced->state().node());
      item.set_replaces(conditions.has_if_sequence() ? conditions.if_sequence() : replaced->state().revision());
    }
    const objects::Standby standby(target.call);
    const auto left = co_await service_.mover.move(request_, order);
    if (!left && left.error().code == &objects::kNameTaken && source_.is_folder()) {
      co_return Failure(s3::kPreconditionFailed, "A folder that is moved to another disk cannot replace anything.");
    }
    CO_CHECK(left);
    if (left->count != 0) {
      co_return Failure(*left->reason->code, fmt::format("Not moved: {}, first '{}': {} Repeat the move for the rest.",
                                                         left->count, left->path, left->reason->message));
    }
    const auto moved = co_await find_entry(service_, target.call, target.at.path);
    // If it was saved again already, that is not what this request has written.
    co_return moved && *moved && (*moved)->version().has_source() ? (*moved)->version() : metadata::Version();
  }

  // A failed rename has put nothing at the destination, so what was there can come back. A failed copy may have.
  task<Failure> after_clearing(const Resource& target, Failure failure, bool renames) const {
    if (renames) {
      const std::string key = target.key();
      const auto restored = co_await files::restore(service_.layer, target.call, key, std::nullopt);
      if (restored) co_return failure;
    }
    failure.message += " The former destination is in the trash.";
    co_return failure;
  }

  // Moves the destination to the trash, if the caller may also put the source there.
  task<Outcome<>> clear(const Resource& target, const objects::Entry& replaced, const std::string& key) const {
    if (depth_ == Depth::infinity && key.size() + entry_.version().entry().longest() > objects::kKeyBytesMax) {
      co_return Failure(objects::kPathTooLong);
    }
    CO_CHECK(co_await authorize(service_, target.call, "s3:PutObject", key));
    if (!source_.at.path.empty()) CO_CHECK(co_await authorize(service_, request_, "s3:GetObject", source_.key()));
    files::DeleteOptions how;
    how.recursive = true;
    CO_CHECK(co_await files::remove(service_.layer, target.call, replaced, how));
    co_await drop_locks(service_, target, false);
    co_return Outcome<>();
  }

  task<Outcome<metadata::Version>> rename(const std::string& key, const metadata::Preconditions& conditions) const {
    objects::Move wanted;
    wanted.from = source_.key();
    wanted.to = key;
    wanted.source.set_if_node(entry_.state().node());
    if (const auto revision = checked_revision(request_, source_)) wanted.source.set_if_sequence(*revision);
    CO_CHECK(co_await files::take_over_key(service_.layer, request_, entry_, key_, wanted));
    wanted.target = conditions;
    co_return co_await files::move(service_.layer, request_, wanted);
  }

  task<Outcome<metadata::Version>> copy(const objects::Call& call, const std::string& key,
                                        const metadata::Preconditions& conditions) const {
    const objects::Layer& layer = service_.layer;
    const objects::BucketRef from = files::disk_of(request_);
    if (source_.is_file()) {
      objects::WriteOptions write;
      write.conditions = conditions;
      write.encryption = key_;
      std::optional<std::string> version;
      if (checked_revision(request_, source_)) version = objects::version_text(call.version_ids, entry_.version().version_id());
      co_return co_await files::copy_file(layer, call, from, entry_, std::move(version), key, std::move(write));
    }
    if (depth_ == Depth::infinity) co_return co_await files::copy_folder(layer, call, from, entry_, key, conditions.if_parent());
    CO_TRY(metadata::Version folder, co_await files::make_folder(layer, call, key, {}, conditions.if_parent()));
    const StoredProperties properties = stored_properties(entry_.version());
    if (properties.ByteSizeLong() != 0) CO_CHECK(co_await save_properties(service_, call, key, folder, properties));
    co_return folder;
  }

  const Service& service_;
  Request& request_;
  const Resource& source_;
  const objects::Entry& entry_;  // of the source
  const bool moves_;
  bool overwrites_ = true;
  Depth depth_ = Depth::infinity;
  objects::EncryptionChoice key_;  // of the file that is replaced
};

}  // namespace

task<Outcome<bool>> transfer_to(const Service& service, Request& request, Location to, bool overwrites, bool& is_folder) {
  request.destination = to.disk + "/" + to.path;
  CO_TRY(const Running::Claim claim, service.running.claim(request));
  CO_TRY(const Resource source, co_await look_up(service, request, request.location));
  if (!source.entry) co_return Failure(kNotFound);
  is_folder = source.is_folder();
  Transfer transfer(service, request, source, *source.entry);
  co_return co_await transfer.run(std::move(to), overwrites);
}

task<Outcome<>> copy_or_move(const Service& service, Request& request) {
  CO_TRY(Location named, parse_destination(request.head));
  CO_TRY(const Location to, co_await service.share_names.resolve(request, std::move(named)));
  CO_TRY(const bool overwrites, parse_overwrite(request.head.get("overwrite")));
  bool is_folder = false;
  CO_TRY(const bool replaced, co_await transfer_to(service, request, to, overwrites, is_folder));
  if (!replaced) request.exchange.set_header("Location", href_of(to.disk_in_urls(), to.path, is_folder));
  co_return co_await request.respond_empty(replaced ? 204 : 201);
}

}  // namespace gabion::gateway::webdav
