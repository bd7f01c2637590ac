#include "maintenance/import/minio/iam_export.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "common/text_file.h"
#include "maintenance/import/minio/zip.h"

namespace gabion::minio {
namespace {

constexpr std::string_view kExportFiles[] = {"users.json",    "policies.json",      "groups.json",
                                             "svcaccts.json", "user_mappings.json", "group_mappings.json"};
constexpr std::string_view kOptionalFile = "stsuser_mappings.json";

Result<boost::json::object> parse_file(std::string_view name, std::string_view bytes) {
  TRY(const std::string text, decode_text(bytes));
  boost::system::error_code code;
  boost::json::value value = boost::json::parse(text, code);
  if (code) return Error(Errc::invalid, fmt::format("{} is not JSON: {}", name, code.message()));
  if (value.is_null()) return boost::json::object();
  if (!value.is_object()) return Error(Errc::invalid, fmt::format("{} is not a JSON object", name));
  return std::move(value.get_object());
}

Result<std::string> read_bytes(const std::filesystem::path& path) {
  std::error_code code;
  const std::uintmax_t size = std::filesystem::file_size(path, code);
  if (code) return errno_error(code.value(), "cannot read", path.string());
  if (size > kExportFileMax) return Error(Errc::too_large, fmt::format("{} is larger than 64 MiB", path.string()));
  std::string bytes(size, '\0');
  std::ifstream file(path, std::ios::binary);
  if (!file.read(bytes.data(), static_cast<std::streamsize>(size))) return errno_error(errno, "cannot read", path.string());
  return bytes;
}

}  // namespace

Result<IamExport> parse_iam_export(const std::function<Result<std::string>(std::string_view name)>& read) {
  IamExport files;
  for (const std::string_view name : kExportFiles) {
    const auto bytes = read(name);
    if (!bytes && bytes.error().code == Errc::not_found) {
      return Error(Errc::invalid, fmt::format("it has no {}; make one with MinIO's own `mc admin cluster iam export`", name));
    }
    TRY_OK(bytes);
    TRY(files[std::string(name)], parse_file(name, *bytes));
  }
  const auto bytes = read(kOptionalFile);
  if (!bytes && bytes.error().code != Errc::not_found) return bytes.error();
  TRY(files[std::string(kOptionalFile)], parse_file(kOptionalFile, bytes ? std::string_view(*bytes) : "{}"));
  return files;
}

Result<IamExport> read_iam_export(const std::string& path) {
  std::error_code code;
  if (!std::filesystem::is_directory(path, code)) {
    TRY(const std::string archive, read_bytes(path));
    return parse_iam_export([&](std::string_view name) { return unzip(archive, name, kExportFileMax); });
  }
  std::filesystem::path folder = path;
  if (std::filesystem::is_directory(folder / "iam-assets", code)) folder /= "iam-assets";
  return parse_iam_export([&](std::string_view name) { return read_bytes(folder / name); });
}

}  // namespace gabion::minio
