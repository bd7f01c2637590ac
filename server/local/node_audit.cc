#include "server/local/node_audit.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "common/disk/mounts.h"
#include "common/log.h"
#include "common/net/tls.h"
#include "common/net/udp.h"
#include "common/text.h"
#include "gateway/http/address.h"
#include "metadata/cluster/layout.h"
#include "metadata/rollback.h"
#include "server/admin/cluster/audit_documents.h"
#include "server/admin/operation.h"
#include "server/config/authorization_file.h"

namespace gabion::serve {
namespace {

namespace audit = gateway::audit;
using gateway::http::Address;

constexpr std::size_t kPageBytes = 512 * KiB;  // of records in one answer, which other nodes pass on as text in text
constexpr std::size_t kFewestLogCopies = 3;
constexpr std::size_t kDatagramMax = 60'000;
constexpr const char* kAuditLockFile = "audit.lock";  // of a directory of its own: two nodes must not write one log

class HostDialer final : public audit::Dialer {
 public:
  // `tls`: nullptr for plain TCP.
  HostDialer(Address to, std::shared_ptr<ssl_ctx_st> tls, const Config& config, net::DeadlineSweeper& sweeper, Clock& clock)
      : to_(std::move(to)), tls_(std::move(tls)), config_(config), sweeper_(sweeper), clock_(clock) {}

  task<Result<std::unique_ptr<net::ByteStream>>> dial(TimePoint deadline) override {
    std::shared_ptr<ssl_ctx_st> tls;
    if (tls_) {
      CO_TRY(tls, net::with_client_certificate(tls_.get(), config_.audit_certificate, config_.audit_key));
    }
    co_return co_await net::connect_web(to_.host, to_.port, std::move(tls), clock_, sweeper_, deadline);
  }

 private:
  const Address to_;
  const std::shared_ptr<ssl_ctx_st> tls_;
  const Config& config_;  // the certificate is read for each connection, so that it can be renewed in place
  net::DeadlineSweeper& sweeper_;
  Clock& clock_;
};

// Syslog over UDP (RFC 5426): a datagram for each record, and nobody knows whether it arrives.
class SyslogDatagrams final : public audit::Receiver {
 public:
  SyslogDatagrams(Address to, std::string host) : to_(std::move(to)), host_(std::move(host)) {}
  task<Result<void>> send(std::string lines) override {
    auto messages = audit::syslog_messages(host_, lines);
    for (std::string& message : messages) message.resize(std::min(message.size(), kDatagramMax));
    return net::send_datagrams(to_.host, to_.port, std::move(messages));
  }

 private:
  const Address to_;
  const std::string host_;  // this machine
};

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "-";
}

// Which records an operator asks for.
struct Selection {
  std::optional<WallMicros> since, until;
  std::string tenant;
  bool has(const audit::Record& record, std::string_view line) const {
    if ((since && record.place.time < *since) || (until && record.place.time >= *until)) return false;
    if (record.type == audit::kGap || record.type == audit::kLost) return true;
    return tenant.empty() || audit::find_text(line, "tenant") == tenant || audit::find_text(line, "owner") == tenant;
  }
};

Result<Selection> selection_in(const doc::AuditQuery& query) {
  Selection out;
  out.tenant = query.tenant.value_or("");
  for (const auto& [name, time, into] : {std::tuple("since", query.since, &out.since), {"until", query.until, &out.until}}) {
    if (!time || time->text.empty()) continue;
    *into = parse_iso_date(time->text);
    if (!*into) return Error(Errc::invalid, fmt::format("\"{}\" must be a time such as 2026-12-18T21:15:44Z", name));
  }
  return out;
}

boost::json::object page_json(const audit::Page& page, const Selection& wanted) {
  doc::AuditRecords out;
  bool more = !page.lines.empty();
  for (const std::string_view line : split(page.lines, '\n')) {
    const auto record = audit::parse_record(line);
    if (line.empty() || (record && !wanted.has(*record, line))) continue;
    out.lines.emplace_back(line);
  }
  // Records are in the order of their times, unless the clock was set: a page that begins too late is behind the last one.
  const auto first = audit::parse_record(std::string_view(page.lines).substr(0, page.lines.find('\n')));
  if (wanted.until && first && first->place.time >= *wanted.until) more = false;
  out.next = to_text(page.next);
  out.more = more;
  return doc::write(out);
}

// Metadata drives come first, as they are on different devices and awake anyway. Slow drives come last.
std::vector<LocalDrive*> drives_for_log(const LocalDrives& drives) {
  std::vector<LocalDrive*> out;
  for (const auto& drive : drives.all()) out.push_back(drive.get());
  std::ranges::stable_sort(
      out, {}, [](const LocalDrive* drive) { return std::pair(drive->files.is_slow(), !drive->open.identity.metadata); });
  return out;
}

// A system disk that also holds drives does not count as one, except for their folders.
bool is_on_a_drive(const std::string& directory, const LocalDrives& drives) {
  const std::string point = find_mount(directory).point;
  return std::ranges::any_of(drives.all(), [&](const auto& drive) {
    return is_stored_within(directory, drive->open.path) || (point.size() > 1 && find_mount(drive->open.path).point == point);
  });
}

// What the drives hold from before the log was turned off or moved to a directory.
void encrypt_unused_log(const NodeAuditOptions& options) {
  if (!options.key.is_set()) return;
  audit::Keeping keeping;
  keeping.key = options.key;
  for (Disk* disk : options.drives.disks()) {
    const auto names = disk->list(audit::kFolder);
    if (!names || std::ranges::none_of(*names, [](const std::string& name) { return name.ends_with(audit::kPlaintextSuffix); }))
      continue;
    audit::SegmentWriter unused({{disk}}, keeping, options.clock);
    while (block_on(options.readers, unused.repair_one(options.readers))) continue;
  }
}

}  // namespace

task<Result<boost::json::object>> answer_without_log(NodeId self, boost::json::object question) {
  if (question.contains("cursor")) co_return Error(Errc::denied, fmt::format("{} has no audit log", to_string(self)));
  doc::AuditLog out;
  out.node = to_string(self);
  out.state = doc::AuditState::off;
  co_return doc::write(out);
}

Result<std::unique_ptr<NodeAudit>> NodeAudit::open(NodeAuditOptions options) {
  if (options.config.audit_log == "off" || !options.config.audit_directory.empty()) encrypt_unused_log(options);
  if (options.config.audit_log == "off") return std::unique_ptr<NodeAudit>();
  std::unique_ptr<NodeAudit> out(new NodeAudit(options));
  std::vector<Disk*> disks = options.drives.disks();
  if (!options.config.audit_directory.empty()) {
    TRY_OK(check_outlasts_service(options.config.audit_directory));
    if (const std::string_view why = why_temporary(temporary_file_system(options.config.audit_directory)); !why.empty()) {
      LOG(warn, "serve", "audit.directory is " + std::string(why));
    }
    auto directory = PosixDisk::open_root(options.config.audit_directory);
    const auto locked = directory ? (*directory)->lock(kAuditLockFile) : Result<void>(directory.error());
    if (!locked) return locked.error().within("audit.directory").as(Errc::invalid);
    out->directory_ = std::move(*directory);
    disks = {out->directory_.get()};
  }
  TRY_OK(out->open_log());
  TRY_OK(out->open_receivers(disks));
  out->register_metrics();
  return out;
}

NodeAudit::NodeAudit(const NodeAuditOptions& options) : options_(options), key_({options.signing_seed}, options.cluster) {}

Result<void> NodeAudit::open_log() {
  const Config& config = options_.config;
  audit::LogOptions log;
  log.node = options_.self;
  log.version = GABION_VERSION;
  log.strict = config.audit_on_failure == "refuse";
  log.keeping.time = std::chrono::seconds(config.audit_keep_seconds);
  log.keeping.bytes = config.audit_keep_bytes;
  log.keeping.key = options_.key;
  audit::LogDisks disks;
  if (directory_) {
    disks.staying = {directory_.get()};
    log.keeping.is_plaintext = !is_on_a_drive(config.audit_directory, options_.drives);
    log.keeping.witnesses = options_.drives.metadata_disks();
  } else {
    for (LocalDrive* drive : drives_for_log(options_.drives)) disks.staying.push_back(&drive->disk);
    disks.copies = std::max(kFewestLogCopies, options_.drives.metadata_disks().size());
    dropped_ = disks.staying;
  }
  if (disks.staying.empty()) return Error(Errc::invalid, "there is no drive for the audit log: set audit.directory");
  auto buffer = CrashBuffer::open(fmt::format("gabion-audit1-{}-{}", options_.cluster.to_hex(), to_string(options_.self)));
  if (!buffer) LOG(warn, "audit", "a crash would lose the last second of audit records", field("error", buffer.error().message));
  if (buffer) log.crash_buffer = *std::move(buffer);
  log_ = std::make_unique<audit::Log>(std::move(log), std::move(disks), key_, writer_.executor(), options_.clock);
  return {};
}

Result<void> NodeAudit::open_receivers(const std::vector<Disk*>& disks) {
  const Config& config = options_.config;
  if (config.audit_webhook.empty() && config.audit_syslog.empty()) return {};
  sweeper_ = std::make_unique<net::DeadlineSweeper>(options_.clock);
  sender_ = std::make_unique<IoThread>("audit-send");
  curl::Options web;
  web.ca_file = config.audit_ca_file;
  web.certificate_file = config.audit_certificate;
  web.key_file = config.audit_key;
  TRY_OK(curl::check(web));
  if (!config.audit_webhook.empty()) {
    TRY(const Address to, Address::parse(config.audit_webhook));
    TRY(std::string authorization, read_authorization(config.audit_webhook_authorization_file));
    web_ = std::make_unique<curl::Client>(options_.clock, std::move(web));
    add_receiver("webhook", std::make_unique<audit::Webhook>(*web_, to.url(), std::move(authorization)), disks);
  }
  if (!config.audit_syslog.empty()) {
    TRY(const Address to, Address::parse(config.audit_syslog, {"tls", "tcp", "udp"}));
    std::unique_ptr<audit::Receiver> receiver;
    if (to.scheme == "udp") {
      receiver = std::make_unique<SyslogDatagrams>(to, host_name());
    } else {
      std::shared_ptr<ssl_ctx_st> tls;
      if (to.secure) {
        TRY(tls, net::make_web_context(config.audit_ca_file));
      }
      dialer_ = std::make_unique<HostDialer>(to, std::move(tls), config, *sweeper_, options_.clock);
      receiver = std::make_unique<audit::SyslogStream>(*dialer_, options_.clock, host_name());
    }
    add_receiver("syslog", std::move(receiver), disks);
  }
  return {};
}

void NodeAudit::add_receiver(std::string name, std::unique_ptr<audit::Receiver> receiver, const std::vector<Disk*>& disks) {
  audit::ShipperOptions shipper;
  shipper.name = std::move(name);
  receivers_.push_back(std::move(receiver));
  shippers_.push_back(
      std::make_unique<audit::Shipper>(std::move(shipper), *log_, disks, *receivers_.back(), options_.readers, options_.clock));
}

void NodeAudit::start() {
  log_->start();
  if (!sender_) return;
  spawn(sender_->executor(), sweeping_, "audit deadlines", sweeper_->run());
  for (const auto& shipper : shippers_) shipper->start(sender_->executor());
}

task<void> NodeAudit::stop() {
  co_await run_on(writer_.executor(), log_->stop());
  if (!sender_) co_return;
  for (const auto& shipper : shippers_) co_await run_on(sender_->executor(), shipper->stop());
  asio::post(sender_->executor(), [this] { sweeper_->stop(); });
  co_await run_on(sender_->executor(), sweeping_.close());
}

void NodeAudit::follow_drives(const metadata::ClusterState& state) {
  audit::LogDisks disks;
  if (directory_) {
    disks.staying = {directory_.get()};
  } else {
    for (LocalDrive* drive : drives_for_log(options_.drives)) {
      std::erase(dropped_, &drive->disk);
      const metadata::DriveInfo* const info = metadata::cluster::find_drive(state, drive->id());
      const bool stays = info != nullptr && !info->draining() && !info->out() && drive->takes_writes();
      // A drive whose engine could not be opened may still have the only copy.
      if (drive->up || (!drive->store && !drive->is_lost)) (stays ? disks.staying : disks.leaving).push_back(&drive->disk);
    }
    disks.leaving.insert(disks.leaving.end(), dropped_.begin(), dropped_.end());
    disks.copies = std::max({kFewestLogCopies, options_.drives.metadata_disks().size(), std::size_t{state.parity_shards()} + 1});
  }
  if (std::exchange(followed_, disks) != disks) log_->use_disks(std::move(disks), options_.readers);
}

// Health reports the rollback itself.
void NodeAudit::follow(const metadata::Record& record) {
  metadata::Rollback rollback;
  if (record.key() != metadata::kRollbackRecord || !rollback.ParseFromString(record.value())) return;
  if (rollback.noticed_us() <= rollbacks_through_) return;
  rollbacks_through_ = rollback.noticed_us();
  audit::Event gap;
  gap.type = audit::kGap;
  gap.detail = "the cluster was rolled back";
  log_->record(gap);
}

std::uint64_t NodeAudit::plaintext_bytes() const { return log_->plaintext_bytes(); }

void NodeAudit::register_metrics() {
  MetricsRegistry& registry = options_.registry;
  registry.add("gabion_audit_records_total", "Records submitted to the audit log.", "", log_->records());
  registry.add("gabion_audit_lost_total", "Audit records dropped for lack of space. A gap of unknown size counts as one.", "",
               log_->lost());
  registry.add("gabion_audit_works", "Whether the audit log can be written.", "", [this] { return log_->works() ? 1.0 : 0.0; });
  for (const auto& shipper : shippers_) {
    registry.add("gabion_audit_unsent_bytes", "Bytes of audit records not yet delivered to a receiver.",
                 fmt::format("receiver=\"{}\"", shipper->name()),
                 [this, s = shipper.get()] { return static_cast<double>(log_->bytes_behind(s->position())); });
  }
}

boost::json::object NodeAudit::status() const {
  const audit::LogStatus log = log_->status();
  doc::AuditLog out;
  out.node = to_string(options_.self);
  out.state = log.works ? doc::AuditState::on : doc::AuditState::failing;
  out.on_failure = options_.config.audit_on_failure;
  out.records = log.records;
  out.lost = log.lost;
  out.last = log.last;
  out.public_key = key_.public_key();
  out.checkpoint = log.checkpoint;
  auto& receivers = out.receivers.emplace();
  for (const auto& shipper : shippers_) {
    doc::AuditReceiver receiver;
    receiver.name = shipper->name();
    receiver.state = shipper->works() ? doc::ReceiverState::up : doc::ReceiverState::failing;
    receiver.unsent_bytes = log_->bytes_behind(shipper->position());
    receivers.push_back(std::move(receiver));
  }
  return doc::write(out);
}

task<Result<boost::json::object>> NodeAudit::answer(Context, boost::json::object question) {
  CO_TRY(const auto query, read_request<doc::AuditQuery>(question));
  if (!query.cursor) co_return status();
  CO_TRY(const Selection wanted, selection_in(query));
  const auto cursor = query.cursor->empty() ? log_->find(wanted.since.value_or(0)) : audit::parse_cursor(*query.cursor);
  if (!cursor) co_return Error(Errc::invalid, "\"cursor\" must be the \"next\" value of a previous response");
  auto read = [this, from = *cursor] { return log_->read(from, kPageBytes); };
  CO_TRY(const audit::Page page, co_await offload(options_.readers, std::move(read)));
  co_return page_json(page, wanted);
}

}  // namespace gabion::serve
