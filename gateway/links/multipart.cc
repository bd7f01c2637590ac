// The upload of a visitor's file in parts. The whole file is charged to the link at the start, and each part must have its exact
// size, so the link's limits also bound unfinished uploads.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/http/content_types.h"
#include "gateway/http/parsed_body.h"
#include "gateway/links/allowance.h"
#include "gateway/links/arrival.h"
#include "gateway/links/names.h"
#include "gateway/links/routes.h"
#include "gateway/links/tokens.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::links {
namespace {

constexpr std::string_view kTicketPurpose = "upload ticket";
constexpr std::size_t kPartsListedAtOnce = 1000, kEtagListBytesMax = 512 * KiB;

std::uint64_t part_count(const UploadTicket& ticket) { return (ticket.size() - 1) / ticket.part_bytes() + 1; }

Outcome<UploadTicket> open_ticket(Visit& visit) {
  const auto text = open_from_visitor(visit.link.session_key(), kTicketPurpose, visit.parameter("upload"));
  UploadTicket out;
  if (!text || !out.ParseFromString(*text)) return Failure(s3::kNoSuchUpload);
  visit.subject = out.key();
  return out;
}

task<Outcome<>> refund_upload(Visit& visit, std::uint64_t size) {
  return visit.change_link([size](Record& stored) {
    uncount_upload(stored, 1, size);
    return Outcome<>();
  });
}

Outcome<objects::CompleteOptions> parse_etags(std::string_view body, std::uint64_t count) {
  boost::system::error_code error;
  const boost::json::value etags = boost::json::parse(body, error);
  const boost::json::array* const list = etags.if_array();
  if (list == nullptr || list->size() != count || !std::ranges::all_of(*list, &boost::json::value::is_string)) {
    return Failure(kBadVisit, fmt::format("The body must be a JSON list with the ETags of all {} parts.", count));
  }
  objects::CompleteOptions out;
  for (const boost::json::value& etag : *list) {
    objects::PartToComplete& part = out.parts.emplace_back();
    part.number = static_cast<std::uint32_t>(out.parts.size());
    part.etag = std::string_view(etag.get_string());
  }
  return out;
}

}  // namespace

task<Outcome<>> begin_upload(Visit& visit) {
  const objects::Layer& layer = visit.service.layer;
  CO_TRY(const Arrival arrival, plan_arrival(visit));
  const std::uint64_t size = parse_u64(visit.parameter("size")).value_or(0);
  if (size == 0 || size > objects::kObjectBytesMax) co_return Failure(kBadVisit, "The size must be from 1 byte to 5 TiB.");
  prepare_write(visit, arrival);
  const auto count = [size](Record& stored) { return count_upload(stored, 1, size); };
  CO_CHECK(co_await visit.change_link(count));
  objects::WriteOptions options;
  options.attributes.set_content_type(std::string(http::guess_content_type(arrival.name)));
  const auto begun = co_await layer.uploads.begin(visit, visit.subject, options, metadata::CHECKSUM_NONE, false, size);
  if (!begun) {
    (void)co_await refund_upload(visit, size);
    co_return upload_failure(begun.error());
  }
  UploadTicket ticket;
  ticket.set_key(visit.subject);
  ticket.set_id(begun->id);
  ticket.set_size(size);
  ticket.set_part_bytes(std::max(objects::kPartBytesMin, (size - 1) / objects::kPartNumberMax + 1));
  ticket.set_folder(arrival.folder);
  ticket.set_name(arrival.name);
  ticket.set_tagged(arrival.tagged);
  boost::json::object out;
  out["upload"] = seal_for_visitor(visit.link.session_key(), kTicketPurpose, ticket.SerializeAsString(), layer.rng());
  out["part_bytes"] = ticket.part_bytes();
  co_return co_await visit.respond_json(std::move(out), 201);
}

task<Outcome<>> list_upload_parts(Visit& visit) {
  CO_TRY(const UploadTicket ticket, open_ticket(visit));
  const objects::UploadRef ref{ticket.key(), ticket.id()};
  boost::json::object out;
  boost::json::array& parts = out["parts"].emplace_array();
  for (std::uint32_t after = 0;;) {
    const auto page = co_await visit.service.layer.uploads.list_parts(visit, ref, after, kPartsListedAtOnce);
    if (!page) co_return upload_failure(page.error());
    for (const metadata::Part& part : page->parts) {
      boost::json::object& shown = parts.emplace_back(boost::json::object_kind).get_object();
      shown["number"] = after = part.number();
      shown["etag"] = objects::etag_text(part.md5(), 0);
    }
    if (!page->truncated || page->parts.empty()) break;
  }
  co_return co_await visit.respond_json(std::move(out));
}

task<Outcome<>> upload_part(Visit& visit) {
  const objects::Layer& layer = visit.service.layer;
  CO_TRY(const UploadTicket ticket, open_ticket(visit));
  const std::uint64_t number = parse_u64(visit.parameter("number")).value_or(0);
  if (number == 0 || number > part_count(ticket)) {
    co_return Failure(kBadVisit, fmt::format("The number of a part must be from 1 to {}.", part_count(ticket)));
  }
  const std::uint64_t length = std::min(ticket.part_bytes(), ticket.size() - (number - 1) * ticket.part_bytes());
  if (visit.head.content_length.value_or(length) != length) {
    co_return Failure(kBadVisit, fmt::format("Part {} must have {} bytes.", number, length));
  }
  const objects::UploadRef ref{ticket.key(), ticket.id()};
  const auto upload = co_await layer.uploads.find(visit, ref);
  if (!upload) co_return upload_failure(upload.error());
  objects::PlainBodyOptions expected;
  expected.length = length;
  expected.lanes = layer.md5_lanes();
  const auto body = objects::plain_body([&visit] { return visit.read_upload(); }, expected);
  objects::PartOptions options;
  options.number = static_cast<std::uint32_t>(number);
  const auto stored = co_await layer.uploads.put_part(visit, *upload, *body, options);
  if (!stored) co_return upload_failure(stored.error());
  boost::json::object out;
  out["etag"] = objects::etag_text(stored->part.md5(), 0);
  co_return co_await visit.respond_json(std::move(out));
}

task<Outcome<>> complete_upload(Visit& visit) {
  CO_TRY(const UploadTicket ticket, open_ticket(visit));
  const auto body = co_await http::read_parsed_body(visit.exchange, kEtagListBytesMax);
  if (!body) co_return s3::to_s3(body.error());
  CO_TRY(objects::CompleteOptions options, parse_etags(*body, part_count(ticket)));
  // The link may have ended while the body was on its way.
  CO_CHECK(co_await visit.renew_rights());
  Arrival arrival;
  // The ticket may be from a release that allowed more names.
  for (const std::string_view name : split(ticket.folder(), '/')) {
    if (!name.empty()) arrival.folder += visitor_name(name) + '/';
  }
  arrival.name = visitor_name(ticket.name());
  arrival.tagged = visitor_name(ticket.tagged());
  options.conditions = prepare_write(visit, arrival);
  if (visit.subject != ticket.key()) options.target = visit.subject;
  const objects::UploadRef ref{ticket.key(), ticket.id()};
  const auto stored = co_await visit.service.layer.uploads.complete(visit, ref, options);
  if (!stored) co_return upload_failure(stored.error());
  co_return co_await finish_arrival(visit, arrival, stored->version);
}

// An upload can be aborted only once, and not after its completion, so there is at most one refund.
task<Outcome<>> abort_upload(Visit& visit) {
  CO_TRY(const UploadTicket ticket, open_ticket(visit));
  const objects::UploadRef ref{ticket.key(), ticket.id()};
  const auto aborted = co_await visit.service.layer.uploads.abort(visit, ref);
  if (!aborted) co_return upload_failure(aborted.error());
  CO_CHECK(co_await refund_upload(visit, ticket.size()));
  co_return co_await visit.respond_json(boost::json::object());
}

}  // namespace gabion::gateway::links
