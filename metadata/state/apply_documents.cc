// Documents of buckets: texts that configure them, opaque to the metadata. The record of the bucket tells which there are and
// their revisions, so that whoever has read it knows whether what he remembers still holds; the texts have rows of their own.
#include "metadata/state/apply.h"

namespace gabion::metadata::apply {
namespace {

// 0: there is none of the kind.
std::uint64_t revision_of(const Bucket& bucket, DocumentKind kind) {
  const auto found = std::find_if(bucket.documents().begin(), bucket.documents().end(),
                                  [kind](const Document& document) { return document.kind() == kind; });
  return found == bucket.documents().end() ? 0 : found->revision();
}

}  // namespace

Result<std::optional<Bucket>> bucket_record(Transaction& tx, BucketId id) {
  std::string name;
  TRY(const bool found, tx.get(Table::other, keys::bucket_by_id(id), name));
  if (!found) return std::optional<Bucket>();
  Bucket bucket;
  TRY(const bool complete, tx.read(Table::other, keys::bucket_by_name(name), bucket));
  if (!complete) return Error(Errc::corrupt, "a bucket has a number and no record");
  return std::optional<Bucket>(std::move(bucket));
}

void put_document(Transaction& tx, const Step& step, Bucket& bucket, DocumentKind kind, std::string content) {
  auto& documents = *bucket.mutable_documents();
  const auto is_same = [kind](const Document& document) { return document.kind() == kind; };
  documents.erase(std::remove_if(documents.begin(), documents.end(), is_same), documents.end());
  std::string row = keys::document(bucket.id(), kind);
  if (content.empty()) {
    tx.erase(Table::other, std::move(row));
    return;
  }
  Document& document = *documents.Add();
  document.set_kind(kind);
  document.set_revision(step.index);
  Document whole = document;
  whole.set_content(std::move(content));
  tx.write(Table::other, std::move(row), whole);
}

Result<CommandResult> set_document(Transaction& tx, const Step& step, SetDocument& command) {
  TRY(auto found, bucket_record(tx, command.bucket()));
  if (!found) return refuse(NO_SUCH_BUCKET);
  Bucket& bucket = *found;
  if (command.has_revision() && command.revision() != revision_of(bucket, command.kind())) return refuse(STALE);
  put_document(tx, step, bucket, command.kind(), std::move(*command.mutable_content()));
  tx.write(Table::other, keys::bucket_by_name(bucket.name()), bucket);
  CommandResult result;
  *result.mutable_bucket() = std::move(bucket);
  return result;
}

void erase_documents(Transaction& tx, const Bucket& bucket) {
  for (const Document& document : bucket.documents()) tx.erase(Table::other, keys::document(bucket.id(), document.kind()));
}

}  // namespace gabion::metadata::apply
