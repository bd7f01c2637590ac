// Previews makes thumbnails and PDF versions of the files that a caller has opened. No file is parsed in this process: see
// sandbox.h. Thread-safe. References must outlive the tasks, and no task may run when it is destroyed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/metrics.h"
#include "gateway/objects/layer.h"
#include "gateway/previews/cache.h"
#include "gateway/previews/decoders.h"

namespace gabion::gateway::previews {

inline constexpr s3::ErrorCode kNoPreview{"NoPreview", 404, "The file has no preview."};
inline constexpr s3::ErrorCode kPreviewsUnavailable{"PreviewsUnavailable", 404,
                                                    "This server cannot make previews of this type of file."};

class Previews {
 public:
  struct Options {
    bool enabled = true;
    std::size_t cache_bytes = 0;
    std::vector<std::string> private_paths;  // see Sandbox
    std::size_t thumbnails_at_once = 2;
  };

  // Blocks.
  Previews(const objects::Layer& layer, const Options& options, MetricsRegistry& registry);
  ~Previews();

  // Why previews fail although they are enabled. A missing optional program is no problem.
  std::optional<std::string> problem() const;
  // Whether get() would try to make a thumbnail of such a file.
  bool takes(std::string_view name, std::uint64_t size) const;
  // It may wait for a long time, so the caller checks its rights again afterwards.
  task<objects::Outcome<Preview>> get(const objects::Call& call, const objects::OpenObject& file, std::string name,
                                      Rendition wanted);
  void clear_cache();
  // Fails the conversions that run or wait.
  void stop();

 private:
  struct Job;
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::gateway::previews
