// VirtualFiles is a Volume as one engine sees it. A replaced file gets a new inode, so a program that has the old one open keeps
// reading the old version. The threads are those of files.h. The volume must outlive it.
#pragma once

#include "client/sync/jobs.h"
#include "client/sync/mount/volume.h"
#include "client/sync/platform/linux/open_files.h"
#include "client/sync/platform/local_files.h"

namespace gabion::sync::mount {

class VirtualFiles final : public LocalFiles {
 public:
  explicit VirtualFiles(Volume& volume) : volume_(volume), catalog_(volume.catalog()) {}

  Result<Identity> check_root() override;
  Result<std::vector<Entry>> list(const Seen& folder, Key key) override;
  LocalChanges take_changes() override;
  Result<std::unique_ptr<FileReader>> open(const Seen& file) override;
  Result<std::unique_ptr<StagedWriter>> stage(const std::string& name, std::uint64_t size) override;
  void discard(const Staged& staged) override;
  Result<Stamp> make_folder(const Seen& parent, const std::string& name) override;
  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) override;
  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) override;
  Result<Stamp> set_attributes(const Seen& file, Attributes attributes) override;
  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) override;
  Result<> remove(const Seen& entry) override;
  Result<> set_aside(const Seen& file) override;
  Result<> flush() override;

  FolderWait tend() override;
  // What the server has never goes to the trash.
  void erase_from_trash(const std::vector<std::string>&, WallMicros) override {}
  std::size_t polled_folders() const override { return 0; }
  Result<IgnoreFiles> read_ignore_files(const std::vector<std::string>& conflict_copies) override;

  // For PlaceholderJobs, which holds the volume's lock.
  Volume& volume() { return volume_; }
  Result<Row> find(const Seen& seen);
  Staged stage_placeholder(Source source, std::uint64_t size);
  // Whether a reader has found, since the last call, that the server lacks the file's content.
  bool take_loss(Inode inode) { return lost_.erase(inode) != 0; }

 private:
  class Reader;
  class Writer;

  Result<Row> find_unwritten(const Seen& seen);
  Result<Inode> free_place(const Seen& parent, const std::string& name);
  Result<Row> take_staged(const Staged& staged);
  Result<Stamp> finish_change(const Row& row);
  void displace(const Row& row, const std::string& path);
  Result<std::string> read_rules(std::string_view path);
  std::string download_path(const std::string& name) const { return volume_.directory() + "/downloads/" + name; }

  Volume& volume_;
  Catalog& catalog_;
  OpenFiles open_files_{volume_.clock()};
  // The volume's lock guards these.
  std::unordered_map<Inode, Key> watches_;
  std::unordered_map<std::string, Row> staged_;
  std::set<Inode> lost_;
};

}  // namespace gabion::sync::mount
