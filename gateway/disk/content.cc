// GET /content: a file's bytes by their content id, which moves do not change. It is authorized as an S3 GET of the path that
// the content has now: s3:GetObject while it is the file's current content, and s3:GetObjectVersion afterwards.
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/http/ranges.h"
#include "gateway/links/sender.h"
#include "gateway/links/subtree.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::disk {
namespace {

// The same for what is outside a share, or from before the member joined it.
Failure no_such_content() { return {s3::kNoSuchVersion, "The disk has no such content."}; }

bool is_absence(const Failure& failure) { return failure.code == &s3::kNoSuchKey || failure.code == &s3::kNoSuchVersion; }

Outcome<metadata::NodeState> read_wanted_content(const Request& request) {
  metadata::NodeState wanted;
  TRY(const std::string node, request.required("node"));
  TRY(*wanted.mutable_node(), read_node_id("node", node));
  TRY(const std::string content, request.required("content"));
  if (const std::string* const digest = request.parameter("digest")) {
    TRY(*wanted.mutable_digest(), read_digest(*digest));
  }
  const std::string* const locator = request.parameter("locator");
  const std::string* const name = request.parameter("name");
  if ((locator == nullptr) != (name == nullptr)) return invalid("Give 'locator' and 'name' together.");
  if (name != nullptr) {
    TRY_OK(objects::check_name(*name));
    wanted.set_name(*name);
    wanted.set_folder(objects::parse_revision(request.version_ids, *locator).value_or(0));
  }
  wanted.set_content(objects::parse_revision(request.version_ids, content).value_or(0));
  if (wanted.content() == 0) return no_such_content();
  return wanted;
}

// A server that was restored from a snapshot uses content ids again.
bool has_wanted_content(const metadata::NodeState& state, const metadata::NodeState& wanted) {
  return state.content() == wanted.content() && (wanted.digest().empty() || state.digest() == wanted.digest());
}

task<Outcome<objects::ObjectRef>> locate_content(const objects::Trees& trees, const Request& request,
                                                 metadata::NodeState wanted) {
  const objects::NodeRef ref = objects::NodeRef::by_id(wanted.node());
  const auto live = co_await trees.find(request, ref);
  if (!live && !is_absence(live.error())) co_return live.error();
  if (live && has_wanted_content(live->state(), wanted)) co_return objects::ObjectRef(live->path());
  if (live && wanted.name().empty()) {
    wanted.set_folder(live->state().folder());
    wanted.set_name(live->state().name());
  }
  const auto earlier = co_await trees.find_content(request, wanted);
  if (!earlier && !is_absence(earlier.error())) co_return earlier.error();
  if (!earlier || !*earlier) co_return no_such_content();
  const objects::Entry& entry = **earlier;
  if (!has_wanted_content(entry.state(), wanted)) co_return no_such_content();
  co_return objects::ObjectRef(entry.path(), objects::revision_text(request.version_ids, entry.state().revision()));
}

task<Outcome<>> send_content(const objects::Objects& store, Request& request, objects::OpenObject& object) {
  const std::uint64_t size = object.version().size();
  const auto ranges = http::select_ranges(request.head.get("range"), size);
  if (ranges && ranges->size() != 1) co_return Failure(s3::kInvalidRange);
  const objects::ByteRange range = ranges ? ranges->front() : objects::ByteRange(0, size);
  const std::string etag = '"' + objects::etag_text(object.version()) + '"';
  const std::string revision = objects::revision_text(request.version_ids, object.version().sequence());
  std::unique_ptr<objects::Reader> reader;
  Bytes piece;
  if (range.length != 0) {
    // Never from an edge cache: the client cannot verify a range.
    CO_TRY(reader, co_await store.read_once(request, object, range));
    CO_TRY(piece, co_await reader->next());
  }
  http::Exchange& exchange = request.exchange;
  links::set_private_headers(exchange);
  links::set_content_headers(exchange, std::string_view(request.subject).substr(request.subject.rfind('/') + 1), "");
  exchange.set_header("ETag", etag);
  exchange.set_header("x-gabion-revision", revision);
  if (ranges) exchange.set_header("Content-Range", http::content_range(range, size));
  if (!co_await exchange.begin(ranges ? 206 : 200, range.length)) co_return Failure(links::kClientGone);
  while (!piece.empty()) {
    if (!co_await exchange.write(std::move(piece))) co_return Failure(links::kClientGone);
    CO_TRY(piece, co_await reader->next());
  }
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> get_content(const Service& service, Request& request) {
  CO_TRY(const metadata::NodeState wanted, read_wanted_content(request));
  const objects::ReadOptions options;
  for (int attempt = 0; attempt < links::kReadAttempts; ++attempt) {
    CO_TRY(const objects::ObjectRef file, co_await locate_content(service.layer.trees, request, wanted));
    request.subject = file.key;
    auto object = co_await service.layer.objects.open(request, file, options);
    // The caller has named no path, and a refusal must not reveal it.
    if (!object && object.error().code == &s3::kAccessDenied) co_return Failure(s3::kAccessDenied);
    if (!object && !is_absence(object.error())) co_return object.error();
    if (!object || object->version().entry().content() != wanted.content()) continue;
    co_return co_await send_content(service.layer.objects, request, *object);
  }
  co_return Failure(links::kMovedMeanwhile);
}

}  // namespace gabion::gateway::disk
