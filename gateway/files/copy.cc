// Copies of files and folders.
#include "gateway/files/parts.h"
#include "gateway/files/steps.h"
#include "gateway/files/tree_workers.h"

namespace gabion::gateway::files {
namespace {

// For a file of more pieces than one command can adopt from another metadata group.
task<Outcome<metadata::Version>> copy_in_parts(const Layer& layer, const Call& call, const objects::Source& source, NewFile file,
                                               const Entry& original) {
  file.length = original.state().size();
  const PartWriter write = [&](const Call& step, const metadata::Upload& upload, objects::ByteRange range,
                               const objects::PartOptions& part) -> task<Outcome<objects::StoredPart>> {
    const objects::Uploads::SelectRange select = [&](const objects::OpenObject& object) -> Outcome<objects::ByteRange> {
      if (object.version().entry().content() != original.state().content()) return Failure(kSourceChanged);
      return range;
    };
    co_return co_await layer.uploads.copy_part(step, upload, source, select, part);
  };
  co_return co_await store_in_parts(layer, call, file, write);
}

// `call` is a step, which may be changed.
task<Outcome<metadata::Version>> copy_in_step(const Layer& layer, Call& call, const objects::Source& source, NewFile file,
                                              const Entry& original) {
  if (file.options.attributes.owner() == call.bucket.record.owner()) {
    objects::EncryptionChoice same = same_named_key(layer, call, file.options.attributes);
    if (!same.key_id.empty()) file.options.encryption = std::move(same);
  }
  objects::CopyOptions options;
  options.write = file.options;
  options.inherits_tags = !file.options.attributes.tags().empty();  // which checks that the caller may read them
  options.describe = [&](const objects::OpenObject& object) -> Outcome<metadata::Version> {
    if (object.version().entry().content() != original.state().content()) return Failure(kSourceChanged);
    return file.options.attributes;
  };
  call.upload_bytes_max = objects::kObjectBytesMax;
  auto copied = co_await layer.objects.copy(call, source, file.path, options);
  if (copied) co_return std::move(copied->version);
  if (copied.error().code == &s3::kNoSuchKey && !source.object.version) co_return Failure(kSourceChanged);
  if (copied.error().code != &s3::kEntityTooLarge) co_return copied.error();
  co_return co_await copy_in_parts(layer, call, source, std::move(file), original);
}

task<Outcome<metadata::Version>> copy_file_into(const Layer& layer, const Call& outer, objects::BucketRef disk,
                                                objects::Source source, NewFile file, const Entry& original) {
  if (original.state().is_folder() || file.path.ends_with('/')) {
    co_return Failure(objects::kInvalidName, "The name of a file cannot end with '/'.");
  }
  const auto work = [&](Call& step) {
    step.token = outer.token;
    return copy_in_step(layer, step, source, file, original);
  };
  auto copied = co_await run_step(layer, outer, std::move(disk), objects::Step("CopyObject", "PUT", {}, file.path), work);
  if (!copied) co_return name_taken_or(copied.error(), file.options);
  co_return copied;
}

objects::WriteOptions as_copy_of(const Entry& original, objects::WriteOptions options) {
  metadata::DiskEntry entry = options.attributes.entry();
  if (!entry.has_mtime_ns()) entry.set_mtime_ns(original.state().mtime_ns());
  if (entry.mode() == 0) entry.set_mode(original.state().mode());
  options.attributes = original.version();
  options.attributes.clear_delete_at_us();
  *options.attributes.mutable_entry() = std::move(entry);
  return options;
}

objects::WriteOptions new_child(std::optional<std::string> parent) {
  objects::WriteOptions options;
  options.conditions.emplace().set_if_none_match_any(true);
  if (parent) options.conditions->set_if_parent(*parent);
  return options;
}

// `reader` is admitted to the source's disk.
struct FolderCopy {
  const Layer& layer;
  const Call& reader;
  const objects::BucketRef& from;
  const objects::BucketRef& into;
  mutable TreeWorkers workers{reader};

  task<Outcome<metadata::Version>> folder(const Entry& original, std::string to, std::optional<std::string> parent) const {
    CO_TRY(auto made, co_await copy_folder_itself(layer, reader, into, original, to, random_id(layer), std::move(parent)));
    const auto copy_page = [&](const std::vector<Entry>& entries) { return children(entries, to, made.entry().node()); };
    CO_CHECK(co_await for_each_page(layer, reader, original, false, copy_page));
    co_return made;
  }

  task<Outcome<>> children(const std::vector<Entry>& entries, const std::string& to, const std::string& parent) const {
    const auto copy_one = [&](std::size_t i) -> task<Outcome<>> {
      const Entry& entry = entries[i];
      if (entry.state().is_folder()) {
        CO_CHECK(co_await folder(entry, to + entry.state().name() + "/", parent));
        co_return Outcome<>();
      }
      objects::Source source;
      source.bucket = from;
      source.object.key = entry.path();
      NewFile file;
      file.path = to + entry.state().name();
      file.options = as_copy_of(entry, new_child(parent));
      const auto copied = co_await copy_file_into(layer, reader, into, std::move(source), std::move(file), entry);
      co_return copied ? Outcome<>() : about(entry.path(), copied.error());
    };
    co_return co_await workers.run(entries.size(), copy_one);
  }
};

}  // namespace

objects::EncryptionChoice same_named_key(const Layer& layer, const Call& call, const metadata::Version& version) {
  objects::EncryptionChoice choice;
  objects::Encryption encryption = layer.objects.encryption_of(call, version);
  if (encryption.stored.key().empty()) return choice;
  choice.method = objects::EncryptionChoice::Method::named_key;
  choice.key_id = std::move(encryption.key_arn);
  choice.context = encryption.stored.context();
  return choice;
}

task<Outcome<>> take_over_key(const Layer& layer, const Call& call, const Entry& file, const objects::EncryptionChoice& key,
                              objects::Move& wanted) {
  if (file.state().is_folder() || key.key_id.empty() || key.key_id == same_named_key(layer, call, file.version()).key_id) {
    co_return Outcome<>();
  }
  const objects::ObjectRef target(wanted.to);
  CO_CHECK(co_await layer.objects.authorize(call, "s3:PutObject", target));
  Entry plain = file;
  plain.mutable_version()->clear_encryption();
  objects::WriteOptions write;
  write.conditions.emplace().set_if_sequence(file.state().revision());
  write.encryption = key;
  const objects::BucketRef disk = disk_of(call);
  CO_TRY(const auto keyed, co_await copy_file(layer, call, disk, plain, std::nullopt, plain.path(), write));
  co_await layer.trees.erase_redundant_version(call, file.path(), file.version());
  wanted.source.set_if_sequence(keyed.sequence());
  co_return Outcome<>();
}

task<Outcome<metadata::Version>> copy_folder_itself(const Layer& layer, const Call& call, const objects::BucketRef& into,
                                                    const Entry& folder, const std::string& to, std::string node,
                                                    std::optional<std::string> if_parent) {
  objects::WriteOptions options = as_copy_of(folder, new_child(std::move(if_parent)));
  options.attributes.clear_tags();
  options.attributes.mutable_entry()->set_node(std::move(node));
  const auto work = [&](const Call& step) { return put_folder(layer, step, to, options); };
  co_return co_await run_step(layer, call, into, objects::Step("PutObject", "PUT", {}, to), work);
}

task<Outcome<metadata::Version>> copy_file(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                           const Entry& file, std::optional<std::string> version, const std::string& to,
                                           objects::WriteOptions options) {
  objects::Source source;
  source.bucket = from;
  source.object = objects::ObjectRef(file.path(), std::move(version));
  NewFile copy;
  copy.path = to;
  copy.options = as_copy_of(file, std::move(options));
  return copy_file_into(layer, call, disk_of(call), std::move(source), std::move(copy), file);
}

task<Outcome<metadata::Version>> revert(const Layer& layer, const Call& call, const Entry& file,
                                        const objects::ObjectRef& earlier, std::optional<std::uint64_t> if_revision) {
  objects::ReadOptions reading;
  reading.with_content = false;
  CO_TRY(const metadata::Object found, co_await layer.objects.inspect(call, "s3:GetObject", earlier, reading));
  Entry original = file;
  *original.mutable_version() = found.version;
  const metadata::DiskEntry& of = found.version.entry();
  original.mutable_state()->set_content(of.content());
  original.mutable_state()->set_size(found.version.size());
  original.mutable_state()->set_mode(of.mode());
  original.mutable_state()->set_mtime_ns(objects::mtime_of(found.version));
  objects::WriteOptions options;
  options.conditions.emplace().set_if_node(file.state().node());
  if (if_revision) options.conditions->set_if_sequence(*if_revision);
  const objects::BucketRef disk = disk_of(call);
  co_return co_await copy_file(layer, call, disk, original, earlier.version, file.path(), std::move(options));
}

task<Outcome<metadata::Version>> copy_content(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                              const Entry& file, const std::string& to, objects::WriteOptions options) {
  objects::Source source;
  source.bucket = from;
  source.object.key = file.path();
  NewFile copy;
  copy.path = to;
  copy.options = std::move(options);
  return copy_file_into(layer, call, disk_of(call), std::move(source), std::move(copy), file);
}

task<Outcome<metadata::Version>> copy_folder(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                             const Entry& folder, const std::string& to, std::optional<std::string> if_parent) {
  const objects::BucketRef into = disk_of(call);
  const std::string path = to.ends_with('/') ? to : to + "/";
  const auto work = [&](const Call& reader) -> task<Outcome<metadata::Version>> {
    const bool is_inside = reader.bucket.record.id() == call.bucket.record.id() &&
                           call.bucket.full_key(path).starts_with(reader.bucket.full_key(folder.path()));
    if (is_inside) co_return Failure(objects::kMoveIntoItself);
    const FolderCopy copy{layer, reader, from, into};
    co_return co_await copy.folder(folder, path, if_parent);
  };
  CO_TRY(auto made, co_await run_step(layer, call, from, objects::Step("ListFolder", "GET", {}, folder.path()), work));
  co_return co_await seal_with_token(layer, call, path, std::move(made));
}

}  // namespace gabion::gateway::files
