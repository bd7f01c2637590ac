#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "common/text.h"
#include "tools/backup/commands.h"
#include "tools/backup/output.h"

namespace gabion::offline {
namespace {

task<Result<void>> copy_content(const repository::Reader& reader, const repository::Entry& entry, int fd) {
  if (entry.row.client_encrypted()) {
    co_return Error(Errc::invalid, "it is encrypted with its client's key (SSE-C): restore it into a cluster and read it there");
  }
  if (entry.row.version().has_link()) {
    tell(fmt::format("{} is a Swift link or large object: only its own bytes are written, not those it refers to", entry.key));
  }
  const auto content = reader.content(entry);
  for (;;) {
    CO_TRY(const Bytes bytes, co_await content());
    if (bytes.empty()) co_return Result<void>();
    CO_CHECK(write_all(fd, bytes.view()));
  }
}

// `path` is below `root`.
task<Result<void>> extract(const repository::Reader& reader, const repository::Entry& entry, const Descriptor& root,
                           std::string path) {
  const metadata::Version& version = entry.row.version();
  CO_TRY(Descriptor folder, open_folders_of(root, path));
  if (path.ends_with('/') && version.size() == 0) co_return Result<void>();
  OutputFile file(std::move(folder), path.substr(path.rfind('/') + 1));
  CO_CHECK(file.create(version.entry().mode() != 0 ? version.entry().mode() : 0666));
  CO_CHECK(co_await copy_content(reader, entry, file.fd()));
  co_return file.publish(version.entry().has_mtime_ns() ? version.entry().mtime_ns()
                                                        : static_cast<std::int64_t>(version.modified_us() * 1000));
}

// Passes on only an error that would also hit the next object.
Result<void> complain_or_fail(Session& session, const repository::Entry& entry, const Error& error) {
  if (error.code != Errc::corrupt && error.code != Errc::invalid && error.code != Errc::already_exists) return error;
  session.complain(fmt::format("{} is not written: {}", entry.key, error.message));
  return {};
}

task<Result<void>> write_one(const std::string& output, const repository::Reader& reader, const repository::Entry& entry) {
  if (output == "-") co_return co_await copy_content(reader, entry, STDOUT_FILENO);
  std::error_code ignored;
  std::filesystem::path path(output);
  if (std::filesystem::is_character_file(path, ignored) || std::filesystem::is_fifo(path, ignored)) {
    const Descriptor stream(::open(output.c_str(), O_WRONLY | O_CLOEXEC));
    if (stream.get() < 0) co_return errno_error(errno, "open", output);
    co_return co_await copy_content(reader, entry, stream.get());
  }
  std::string name = entry.key.substr(entry.key.rfind('/') + 1);
  if (!output.ends_with('/') && !std::filesystem::is_directory(path, ignored)) {
    name = path.filename();
    path = path.has_parent_path() ? path.parent_path() : ".";
  }
  CO_TRY(const Descriptor folder, open_output_folder(path));
  CO_CHECK(co_await extract(reader, entry, folder, name));
  co_return sync_output(folder);
}

task<Result<void>> get_one(Session& session) {
  const Options& options = session.options;
  Result<void> outcome =
      Error(Errc::not_found, fmt::format("the bucket has no {}{} at that time", options.key,
                                         options.version ? fmt::format(" with version {}", *options.version) : ""));
  const auto visit = [&](const repository::Reader& reader, const repository::Entry& entry) -> task<Result<bool>> {
    if (entry.key != options.key) co_return false;
    if (options.version ? entry.row.version().sequence() != *options.version : !entry.latest) co_return true;
    if (entry.row.version().delete_marker()) {
      outcome = Error(Errc::not_found, fmt::format("{} was deleted at {}: `ls --versions` shows its older versions", entry.key,
                                                   iso_date(entry.row.version().modified_us())));
      co_return false;
    }
    outcome = co_await write_one(options.output, reader, entry);
    if (!outcome) outcome = complain_or_fail(session, entry, outcome.error());
    co_return false;
  };
  CO_CHECK(co_await session.walk(options.key, false, visit));
  // It may be in the part of the catalogue that is damaged.
  if (!outcome && session.has_complained()) co_return outcome.error().as(Errc::corrupt);
  co_return outcome;
}

}  // namespace

task<Result<void>> get(Session& session) {
  const Options& options = session.options;
  if (options.output.empty()) co_return Error(Errc::invalid, "--output is empty");
  if (!options.key.empty()) co_return co_await get_one(session);
  if (options.output == "-") co_return Error(Errc::invalid, "standard output takes one object: add --key");
  std::optional<Descriptor> root;
  std::uint64_t files = 0, bytes = 0;
  const auto visit = [&](const repository::Reader& reader, const repository::Entry& entry) -> task<Result<bool>> {
    if (!is_current(entry)) co_return true;
    if (!root) {
      CO_TRY(root, open_output_folder(options.output));
    }
    const auto done = co_await extract(reader, entry, *root, entry.key);
    if (!done) CO_CHECK(complain_or_fail(session, entry, done.error()));
    if (done && !entry.key.ends_with('/')) ++files;
    if (done) bytes += entry.row.version().size();
    co_return true;
  };
  CO_CHECK(co_await session.walk(options.prefix, true, visit));
  if (!root) {
    co_return Error(session.has_complained() ? Errc::corrupt : Errc::not_found, "the bucket has no such objects at that time");
  }
  CO_CHECK(sync_output(*root));
  tell(fmt::format("files written to {}: {} ({})", options.output, files, format_size(bytes)));
  co_return Result<void>();
}

}  // namespace gabion::offline
