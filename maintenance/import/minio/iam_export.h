// Reads what `mc admin cluster iam export` writes, and carries it over through a callback. Nobody gets more rights than in MinIO:
// a user is disabled if a policy that denies something is missing.
// Source: ExportIAM in https://github.com/minio/minio/blob/master/cmd/admin-handlers-users.go
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/result.h"

namespace gabion::minio {

inline constexpr std::size_t kExportFileMax = 64 * MiB;

// The files by name, such as "users.json".
using IamExport = std::map<std::string, boost::json::object, std::less<>>;

// `read` gives the content of a file by its name, or not_found.
Result<IamExport> parse_iam_export(const std::function<Result<std::string>(std::string_view name)>& read);
// From the ZIP file, or from a directory into which it was unpacked. Blocks.
Result<IamExport> read_iam_export(const std::string& path);

struct AccountNote {
  std::string type;  // policy, group, user, key
  std::string name;
  std::string text;
  bool is_missing = false;  // it was not carried over, or does not work; otherwise it only differs
};

struct AccountsReport {
  std::map<std::string, std::size_t> imported;  // by type
  std::vector<AccountNote> notes;
  std::map<std::string, std::string> users;  // those that were imported, with their names here
};

// Gets the body of POST /admin/v1/imported-accounts without the tenant. Errc::invalid refuses this one; other errors end all.
using PutAccount = std::function<Result<void>(boost::json::object account)>;

// What exports from before mid-2024 leave out about service accounts.
struct Source {
  std::string access_key;                                               // with which the import reads
  std::function<Result<WallMicros>(const std::string& key)> expiry_of;  // 0: none. not_found: the source is no MinIO
};

Result<AccountsReport> carry_over(const IamExport& files, const Source& source, WallMicros now, const PutAccount& put);

}  // namespace gabion::minio
