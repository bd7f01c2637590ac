#include "gateway/s3/encrypted_data.h"

#include "gateway/s3/catalog.h"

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

}  // namespace

std::vector<Span> spans_of(const metadata::Manifest& manifest) {
  std::vector<Span> spans;
  for (const metadata::PartSpan& part : manifest.parts()) spans.push_back({part.number(), part.size(), part.salt()});
  return spans;
}

task<S3Result<std::unique_ptr<data::Writer>>> open_writer(const Service& service, const Request& request,
                                                          const Encryption& encryption, std::optional<std::uint64_t> size_hint,
                                                          std::vector<Span> spans) {
  auto writer = co_await service.data.write(request.context, key_name(request.bucket.record, encryption), size_hint,
                                            request.storage_class);
  if (!writer && writer.error().code == Errc::not_found && !encryption.stored.key().empty()) {
    co_return S3Error(kNoSuchEncryptionKey, "Key '" + encryption.key_arn + "' does not exist");
  }
  if (!writer) co_return failure(request, writer.error());
  if (!encryption.customer) co_return *std::move(writer);
  co_return std::unique_ptr<data::Writer>(
      std::make_unique<CustomersWriter>(*std::move(writer), cipher_of(encryption, std::move(spans), 0)));
}

task<S3Result<std::unique_ptr<data::Reader>>> open_reader(const Service& service, const Request& request,
                                                          const Encryption& encryption, metadata::Object& object,
                                                          std::uint64_t offset, std::uint64_t length) {
  auto spans = encryption.customer ? spans_of(object.manifest) : std::vector<Span>();
  auto reader = co_await service.data.read(request.context, object.group, object.version.manifest(), std::move(object.manifest),
                                           offset, length);
  if (!reader) co_return failure(request, reader.error());
  if (!encryption.customer) co_return *std::move(reader);
  co_return std::unique_ptr<data::Reader>(
      std::make_unique<CustomersReader>(*std::move(reader), cipher_of(encryption, std::move(spans), offset)));
}

}  // namespace gabion::gateway::s3
