#include "gateway/s3/disk_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "common/encoding.h"
#include "gateway/objects/disks.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::s3 {
namespace {

// Whether there is anything to read.
S3Result<bool> has_disk_headers(const Request& request) {
  if (objects::is_disk(request.bucket.record)) return true;
  const auto& headers = request.head.headers;
  const auto found = std::ranges::find_if(headers, [](const http::Header& header) {
    return header.name.starts_with("x-gabion-if-") || header.name == "x-gabion-node" || header.name == "x-gabion-target";
  });
  if (found == headers.end()) return false;
  return invalid_argument("This header applies only to a disk.", found->name, found->value);
}

template <class Number>
std::optional<Number> whole_number(std::string_view text, int base) {
  Number value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

}  // namespace

S3Result<> read_disk_entry(const Request& request, metadata::Version& attributes) {
  TRY(const bool applies, has_disk_headers(request));
  if (!applies) return {};
  if (const std::string* text = request.find_header("x-gabion-node")) {
    const auto node = objects::parse_node(*text);
    if (!node || node->empty()) return invalid_argument("A node id has 32 hexadecimal digits.", "x-gabion-node", *text);
    attributes.mutable_entry()->set_node(*node);
  }
  if (const std::string* text = request.find_header("x-gabion-mtime")) {
    const auto mtime = whole_number<std::int64_t>(*text, 10);
    if (!mtime) return invalid_argument("A modification time is a number of nanoseconds since 1970.", "x-gabion-mtime", *text);
    attributes.mutable_entry()->set_mtime_ns(*mtime);
  }
  if (const std::string* text = request.find_header("x-gabion-mode")) {
    const auto mode = whole_number<std::uint32_t>(*text, 8);
    if (!mode) return invalid_argument("A mode is an octal number.", "x-gabion-mode", *text);
    attributes.mutable_entry()->set_mode(*mode);
  }
  return {};
}

S3Result<> read_disk_conditions(const Request& request, std::optional<metadata::Preconditions>& conditions) {
  TRY(const bool applies, has_disk_headers(request));
  if (!applies) return {};
  if (const std::string* text = request.find_header("x-gabion-if-revision"); text && *text != "*") {
    const auto revision = objects::parse_revision(request.version_ids, *text);
    if (!revision) return invalid_argument("This is not a revision.", "x-gabion-if-revision", *text);
    (conditions ? *conditions : conditions.emplace()).set_if_sequence(*revision);
  }
  if (const std::string* text = request.find_header("x-gabion-if-parent")) {
    const auto parent = objects::parse_node(*text);
    if (!parent) return invalid_argument("A node id is 'root' or has 32 hexadecimal digits.", "x-gabion-if-parent", *text);
    (conditions ? *conditions : conditions.emplace()).set_if_parent(*parent);
  }
  return {};
}

S3Result<> read_disk_completion(const Request& request, objects::CompleteOptions& options) {
  TRY_OK(read_disk_conditions(request, options.conditions));
  const std::string* text = request.find_header("x-gabion-target");
  if (!text) return {};
  auto target = percent_decode(*text, Plus::literal);
  if (!target || target->empty()) return invalid_argument("The target is a percent-encoded path.", "x-gabion-target", *text);
  options.target = *std::move(target);
  return {};
}

void set_node_headers(const Request& request, const metadata::Version& version) {
  if (!version.has_entry()) return;
  request.exchange.set_header("x-gabion-node", objects::node_text(version.entry().node()));
  request.exchange.set_header("x-gabion-revision", objects::revision_text(request.version_ids, version.sequence()));
}

void set_file_headers(const Request& request, const metadata::Version& version) {
  if (!version.has_entry()) return;
  const metadata::DiskEntry& entry = version.entry();
  request.exchange.set_header("x-gabion-mtime", std::to_string(objects::mtime_of(version)));
  if (entry.mode() != 0) request.exchange.set_header("x-gabion-mode", fmt::format("{:o}", entry.mode()));
  if (request.website) return;
  request.exchange.set_header("Content-Security-Policy", "sandbox");
  request.exchange.set_header("X-Content-Type-Options", "nosniff");
}

}  // namespace gabion::gateway::s3
