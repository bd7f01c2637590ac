#include "maintenance/backup/repository/target.h"

namespace gabion::repository {
namespace {

class ReadOnlyTarget final : public Target {
 public:
  explicit ReadOnlyTarget(std::shared_ptr<Target> inner) : inner_(std::move(inner)) {}

  task<Result<Bytes>> get(std::string name, std::uint64_t offset, std::size_t length) override {
    return inner_->get(std::move(name), offset, length);
  }
  task<Result<std::vector<FileInfo>>> list(std::string folder, std::size_t limit) override {
    return inner_->list(std::move(folder), limit);
  }
  task<Result<void>> put(std::string, Bytes) override { return refuse(); }
  task<Result<void>> remove(std::string) override { return refuse(); }
  task<Result<void>> erase_deleted(std::string) override { return refuse(); }

 private:
  static task<Result<void>> refuse() { co_return Error(Errc::denied, "the repository is opened read-only"); }

  const std::shared_ptr<Target> inner_;
};

}  // namespace

std::shared_ptr<Target> read_only_target(std::shared_ptr<Target> inner) {
  return std::make_shared<ReadOnlyTarget>(std::move(inner));
}

}  // namespace gabion::repository
