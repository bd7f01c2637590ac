// A connection to an SQLite database, with prepared statements and one sticky error. For one thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

struct sqlite3;
struct sqlite3_stmt;

namespace gabion::sync {

class Sqlite {
 public:
  // One execution of a statement. The bound text must outlive it.
  class Query {
   public:
    Query(Sqlite& database, const char* sql);
    ~Query();
    Query(const Query&) = delete;
    Query& operator=(const Query&) = delete;

    // These bind the next parameter. Text is bound as a blob, as names need not be UTF-8.
    Query& bind(std::int64_t value);
    Query& bind(std::string_view value);
    Query& bind_null();

    // False after the last row, and after a failure.
    bool next();
    std::int64_t number(int column) const;
    std::string_view text(int column) const;

   private:
    Sqlite& database_;
    std::vector<sqlite3_stmt*>& spare_;
    sqlite3_stmt* statement_ = nullptr;
    int bound_ = 0;
  };

  explicit Sqlite(std::string path);
  ~Sqlite();
  Sqlite(const Sqlite&) = delete;
  Sqlite& operator=(const Sqlite&) = delete;

  // `sql` is a literal: statements are kept by its address.
  Query query(const char* sql) { return {*this, sql}; }
  void execute(const char* script);

  // After the first failure nothing is executed any more.
  void fail(Errc code, std::string_view cause);
  Result<> state() const;

 private:
  void check(int code);

  std::string path_;
  sqlite3* handle_ = nullptr;
  std::map<const char*, std::vector<sqlite3_stmt*>> statements_;  // those not in use
  std::optional<Error> failure_;
};

}  // namespace gabion::sync
