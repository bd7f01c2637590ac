#include "gateway/s3/encrypted_data.h"

#include "gateway/s3/catalog.h"
#include "gateway/s3/names.h"

namespace gabion::gateway::s3 {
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

class CustomersReader final : public data::Reader {
 public:
  CustomersReader(std::unique_ptr<data::Reader> inner, CustomerCipher cipher)
      : inner_(std::move(inner)), cipher_(std::move(cipher)) {}
  task<Result<Bytes>> next() override {
    CO_TRY(const Bytes sealed, co_await inner_->next());
    if (sealed.empty()) co_return sealed;
    const Buffer plain(sealed.size());
    cipher_.apply(sealed.view(), plain.data());
    co_return Bytes(plain);
  }

 private:
  const std::unique_ptr<data::Reader> inner_;
  CustomerCipher cipher_;
};

CustomerCipher cipher_of(const Encryption& encryption, std::vector<Span> spans, std::uint64_t offset) {
  if (spans.empty()) spans.push_back({encryption.part, ~0ull, encryption.salt});
  return CustomerCipher(encryption.customer->key, encryption.stored.nonce(), std::move(spans), offset);
}

// Of an object that is larger, its first so many bytes are deduplicated alone: its list of blocks is read with each GET.
constexpr std::uint64_t kDeduplicatedMax = 64 * GiB;

// nullopt: what the request writes is stored on its own. So it is for guests in another tenant's bucket, who could tell by the
// time that it takes what that one has; for what a client's key has made random; and for what is appended, which is one piece.
std::optional<data::DeduplicationScope> deduplication_scope(const Service& service, const Request& request,
                                                            const Encryption& encryption, std::uint64_t size) {
  const metadata::Bucket& bucket = request.bucket.record;
  const iam::Identity* const who = request.authentication.identity.get();
  if (encryption.customer || who == nullptr || who->tenant != bucket.owner()) return std::nullopt;
  if (request.has_header("x-amz-write-offset-bytes") || encryption.part * size > kDeduplicatedMax) return std::nullopt;
  if (!service.credentials.deduplicates(bucket.owner(), parse_bucket_name(bucket.name(), {}).bucket)) return std::nullopt;
  data::DeduplicationScope scope;
  scope.domain = bucket.owner();
  scope.bucket = bucket.id();
  scope.key = request.target.key;
  return scope;
}

}  // namespace

std::vector<Span> spans_of(const metadata::Manifest& manifest) {
  std::vector<Span> spans;
  for (const metadata::PartSpan& part : manifest.parts()) spans.push_back({part.number(), part.size(), part.salt()});
  return spans;
}

task<S3Result<std::unique_ptr<data::Writer>>> open_writer(const Service& service, const Request& request,
                                                          const Encryption& encryption, std::optional<std::uint64_t> size_hint,
                                                          std::vector<Span> spans) {
  std::string key = key_name(request.bucket.record, encryption);
  auto scope = deduplication_scope(service, request, encryption, size_hint.value_or(0));
  auto opening = scope ? service.data.write_deduplicated(request.context, std::move(key), size_hint, request.storage_class,
                                                         *std::move(scope))
                       : service.data.write(request.context, std::move(key), size_hint, request.storage_class);
  auto writer = co_await std::move(opening);
  if (!writer && writer.error().code == Errc::not_found && !encryption.stored.key().empty()) {
    co_return S3Error(kNoSuchEncryptionKey, "Key '" + encryption.key_arn + "' does not exist");
  }
  if (!writer) co_return failure(request, writer.error());
  if (!encryption.customer) co_return *std::move(writer);
  co_return std::unique_ptr<data::Writer>(
      std::make_unique<CustomersWriter>(*std::move(writer), cipher_of(encryption, std::move(spans), 0)));
}

task<S3Result<>> check_named_key(const Service& service, const Request& request, const Encryption& encryption) {
  if (!encryption.stored.key().empty()) CO_CHECK(co_await open_writer(service, request, encryption, 0));
  co_return S3Result<>();
}

task<S3Result<std::unique_ptr<data::Reader>>> open_reader(const Service& service, const Request& request,
                                                          const Encryption& encryption, metadata::Object& object,
                                                          std::uint64_t offset, std::uint64_t length) {
  auto spans = encryption.customer ? spans_of(object.manifest) : std::vector<Span>();
  auto reader = co_await service.data.read(request.context, object.group, object.version.manifest(), std::move(object.manifest),
                                           offset, length);
  if (!reader && reader.error().code == Errc::not_found) co_return S3Error(kReplacedMeanwhile);
  if (!reader) co_return failure(request, reader.error());
  if (!encryption.customer) co_return *std::move(reader);
  co_return std::unique_ptr<data::Reader>(
      std::make_unique<CustomersReader>(*std::move(reader), cipher_of(encryption, std::move(spans), offset)));
}

}  // namespace gabion::gateway::s3
