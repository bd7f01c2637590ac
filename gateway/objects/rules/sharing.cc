#include "gateway/objects/rules/sharing.h"

#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {

Outcome<> check_copied_size(const Call& call, std::uint64_t size) {
  if (size <= call.upload_bytes_max) return {};
  return Failure(kCopyTooLarge);
}

bool can_share(const Call& call, const OpenObject& source, const Destination& to) {
  return to.may_share && !source.joined && source.version().storage_class() == to.storage_class &&
         are_alike(source.encryption, source.owner, to.encryption, call.bucket.record.owner());
}

task<bool> is_source_safe(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range) {
  const metadata::Object& stored = source.stored;
  if (backend.data.is_known_wrong(stored.version)) co_return false;
  co_return co_await backend.data.is_shareable(call.context, stored.group, stored.version.manifest(), stored.manifest,
                                               range.offset, range.length);
}

task<Outcome<WrappedKeys>> keys_for_copy(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range) {
  WrappedKeys out;
  const metadata::Object& stored = source.stored;
  if (source.bucket == call.bucket.record.id() || stored.version.manifest() == 0) co_return out;
  auto keys = co_await backend.data.wrap_for_others(call.context, stored.group, stored.version.manifest(), stored.manifest,
                                                    range.offset, range.length);
  if (!keys) co_return failure(call, keys.error());
  for (metadata::WrappedAnew& key : *keys) *out.Add() = std::move(key);
  co_return out;
}

task<Outcome<>> confirm_copy(const Backend& backend, const Call& call, const Source& source, const std::string& key) {
  if (!are_rights_old(backend, call)) co_return Outcome<>();
  CO_CHECK(co_await confirm_write(backend, call, key));
  Source described = source;
  described.options.with_content = false;
  const auto opened = co_await open_source(backend, call, described);
  // A source that was deleted or replaced meanwhile is copied as it was.
  if (!opened && (opened.error().code == &s3::kAccessDenied || opened.error().code->status >= 500)) co_return opened.error();
  co_return Outcome<>();
}

void note_copy(const Call& call, KnownBucket from, const Source& source, std::uint64_t size) {
  call.state.object_size = size;
  CopiedFrom& copied = call.state.copied_from.emplace();
  copied.bucket = std::move(from.record);
  copied.key = from.full_key(source.object.key);
  copied.version = source.object.version.value_or("");
  copied.size = size;
}

}  // namespace gabion::gateway::objects
