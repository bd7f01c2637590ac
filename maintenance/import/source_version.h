// SourceVersion reads one listed version from the source: its attributes, its part layout and its content. It belongs to one
// task, and what it is given outlives it and its readers.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "maintenance/import/job.h"

namespace gabion::importer {

class SourceVersion {
 public:
  SourceVersion(Job& job, BucketPair& bucket, const s3client::Listed& listed) : job_(job), bucket_(bucket), listed_(listed) {}

  // Time, size, ETag, headers, metadata, tags, ACL and lock. conflict: the source has something else by now.
  task<Result<metadata::Version>> attributes();
  // The same with part layout, checksum and content, for the loader.
  task<Result<loader::Item>> item();
  task<Result<std::unique_ptr<gateway::data::Reader>>> open(std::uint64_t offset);
  // Whether the last error came from the source.
  bool has_failed() const { return has_failed_; }

 private:
  class Stream;

  template <class T>
  Result<T> noted(Result<T> result) {
    has_failed_ = !result;
    return result;
  }
  s3client::Request request(const char* method) const;
  task<Result<s3client::Answer>> ask(const char* method, std::string parameter, std::string value);
  task<Result<std::unique_ptr<s3client::Download>>> send(s3client::Request request);
  task<Result<void>> check_lock_rights();
  task<Result<metadata::Version>> read_attributes(const s3client::Answer& answer, bool is_head);
  task<Result<void>> add_tags(const s3client::Answer& answer, bool is_head, metadata::Version& version);
  task<Result<void>> add_acl(metadata::Version& version);
  task<Result<std::vector<metadata::PartSpan>>> read_parts(std::uint32_t count);

  Job& job_;
  BucketPair& bucket_;
  const s3client::Listed& listed_;
  std::unique_ptr<s3client::Download> opened_;  // by item(), and not read yet
  bool has_failed_ = false;
};

// Of all that the reader gives.
task<Result<metadata::Checksum>> checksum_of(gateway::data::Reader& reader);

}  // namespace gabion::importer
