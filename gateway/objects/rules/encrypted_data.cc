#include "gateway/objects/rules/encrypted_data.h"

#include "gateway/objects/rules/key_choice.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kPieceMax = 64 * KiB;  // stays in the cache between the two encryptions

class CustomersWriter final : public data::Writer {
 public:
  CustomersWriter(std::unique_ptr<data::Writer> inner, CustomerCipher cipher)
      : inner_(std::move(inner)), cipher_(std::move(cipher)), sealed_(kPieceMax) {}
  task<Result<void>> append(ByteView plaintext) override {
    while (!plaintext.empty()) {
      const ByteView piece = plaintext.first(std::min(plaintext.size(), kPieceMax));
      cipher_.apply(piece, sealed_.data());
      CO_CHECK(co_await inner_->append(ByteView(sealed_.span()).first(piece.size())));
      plaintext = plaintext.subspan(piece.size());
    }
    co_return Result<void>();
  }
  task<Result<data::Written>> finish() override { return inner_->finish(); }
  void release() override { inner_->release(); }

 private:
  const std::unique_ptr<data::Writer> inner_;
  CustomerCipher cipher_;
  const Buffer sealed_;
};

class StoredReader final : public Reader {
 public:
  // `inner` is nullptr for an empty range.
  StoredReader(const Call& call, std::unique_ptr<data::Reader> inner, std::unique_ptr<CustomerCipher> cipher)
      : call_(call), inner_(std::move(inner)), cipher_(std::move(cipher)) {}

  task<Outcome<Bytes>> next() override {
    if (!inner_) co_return Bytes();
    auto stored = co_await inner_->next();
    if (!stored) co_return failure(call_, stored.error());
    if (!cipher_ || stored->empty()) co_return *std::move(stored);
    const Buffer plain(stored->size());
    cipher_->apply(stored->view(), plain.data());
    co_return Bytes(plain);
  }

 private:
  const Call& call_;
  const std::unique_ptr<data::Reader> inner_;
  const std::unique_ptr<CustomerCipher> cipher_;
};

CustomerCipher cipher_of(const Encryption& encryption, std::vector<Span> spans, std::uint64_t offset) {
  if (spans.empty()) spans.push_back({encryption.part, ~0ull, encryption.salt});
  return CustomerCipher(encryption.customer->key, encryption.stored.nonce(), std::move(spans), offset);
}

// nullopt: what the request writes is stored on its own. So it is for guests in another tenant's bucket, who could tell by the
// time that it takes what that one has; for what a client's key has made random; and for what is appended, which is one piece.
std::optional<data::DeduplicationScope> deduplication_scope(const Backend& backend, const Call& call,
                                                            const Destination& to, std::uint64_t size) {
  const Encryption& encryption = to.encryption;
  const metadata::Bucket& bucket = call.bucket.record;
  const iam::Identity* const who = call.identity.get();
  if (encryption.customer || who == nullptr || who->tenant != bucket.owner()) return std::nullopt;
  if (!to.may_deduplicate || encryption.part * size > kDeduplicatedMax) return std::nullopt;
  return scope_of_bucket(backend.credentials, bucket, to.key);
}

}  // namespace

std::optional<data::DeduplicationScope> scope_of_bucket(const iam::CredentialSource& accounts, const metadata::Bucket& bucket,
                                                        std::string_view key) {
  data::DeduplicationScope scope;
  scope.within_bucket = !accounts.deduplicates(bucket.owner(), parse_bucket_name(bucket.name(), {}).bucket);
  if (scope.within_bucket && !metadata::is_disk(bucket.id())) return std::nullopt;
  scope.domain = bucket.owner();
  scope.bucket = bucket.id();
  scope.key = key;
  scope.compress = compresses(accounts, bucket);
  return scope;
}

bool compresses(const iam::CredentialSource& accounts, const metadata::Bucket& bucket) {
  return accounts.compresses(bucket.owner(), parse_bucket_name(bucket.name(), {}).bucket);
}

std::vector<Span> spans_of(const metadata::Manifest& manifest) {
  std::vector<Span> spans;
  for (const metadata::PartSpan& part : manifest.parts()) spans.push_back({part.number(), part.size(), part.salt()});
  return spans;
}

task<Outcome<std::unique_ptr<data::Writer>>> open_writer(const Backend& backend, const Call& call, const Destination& to,
                                                         std::optional<std::uint64_t> size_hint) {
  const Encryption& encryption = to.encryption;
  std::string key = key_name(call.bucket.record, encryption);
  auto scope = deduplication_scope(backend, call, to, size_hint.value_or(0));
  const metadata::Bucket& bucket = call.bucket.record;
  const bool is_inline = size_hint && *size_hint <= data::kInlineMax;
  const bool compress = !scope && !is_inline && !encryption.customer && compresses(backend.credentials, bucket);
  data::DataStore& store = backend.data;
  auto opening = scope      ? store.write_deduplicated(call.context, std::move(key), size_hint, to.storage_class,
                                                       *std::move(scope))
                 : compress ? store.write_compressed(call.context, std::move(key), size_hint, to.storage_class, bucket.owner())
                            : store.write(call.context, std::move(key), size_hint, to.storage_class);
  auto writer = co_await std::move(opening);
  if (!writer && writer.error().code == Errc::not_found && !encryption.stored.key().empty()) {
    co_return Failure(kNoSuchEncryptionKey, "Key '" + encryption.key_arn + "' does not exist");
  }
  if (!writer) co_return failure(call, writer.error());
  if (!encryption.customer) co_return *std::move(writer);
  co_return std::unique_ptr<data::Writer>(
      std::make_unique<CustomersWriter>(*std::move(writer), cipher_of(encryption, to.spans, 0)));
}

task<Outcome<>> check_named_key(const Backend& backend, const Call& call, const Destination& to) {
  if (!to.encryption.stored.key().empty()) CO_CHECK(co_await open_writer(backend, call, to, 0));
  co_return Outcome<>();
}

Outcome<> check_not_known_wrong(const Backend& backend, const metadata::Version& version) {
  if (!backend.data.is_known_wrong(version)) return {};
  return Failure(s3::kInternalError, "The stored bytes of this object do not match its checksum. Restore or replace it.");
}

task<Outcome<std::unique_ptr<Reader>>> open_reader(const Backend& backend, const Call& call, const Encryption& encryption,
                                                   metadata::Object& object, ByteRange range) {
  if (range.length == 0) co_return std::unique_ptr<Reader>(std::make_unique<StoredReader>(call, nullptr, nullptr));
  CO_CHECK(check_not_known_wrong(backend, object.version));
  std::unique_ptr<CustomerCipher> cipher;
  if (encryption.customer) cipher.reset(new CustomerCipher(cipher_of(encryption, spans_of(object.manifest), range.offset)));
  auto reader = co_await backend.data.read(call.context, object.group, object.version.manifest(), std::move(object.manifest),
                                           range.offset, range.length);
  if (!reader && reader.error().code == Errc::not_found) co_return Failure(kReplacedMeanwhile);
  if (!reader) co_return failure(call, reader.error());
  co_return std::unique_ptr<Reader>(std::make_unique<StoredReader>(call, *std::move(reader), std::move(cipher)));
}

}  // namespace gabion::gateway::objects
