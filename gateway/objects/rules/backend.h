// Backend is what the rules of the object layer work on. Only the layer itself sees it.
#pragma once

#include "gateway/data/data_store.h"
#include "gateway/objects/disks/scan_turns.h"
#include "gateway/objects/layer.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {

using With = metadata::Metadata::With;

struct Backend {
  Backend(Options settings, metadata::Metadata& meta, data::DataStore& store, iam::CredentialSource& accounts, Clock& time,
          Rng& random, Companions others)
      : options(std::move(settings)),
        metadata(meta),
        data(store),
        credentials(accounts),
        clock(time),
        rng(random),
        companions(std::move(others)),
        documents(meta) {}

  s3::Md5Lanes* md5_lanes() const { return companions.md5_lanes ? companions.md5_lanes() : nullptr; }

  const Options options;
  metadata::Metadata& metadata;
  data::DataStore& data;
  iam::CredentialSource& credentials;
  Clock& clock;
  Rng& rng;
  const Companions companions;
  mutable BucketDocuments documents;  // thread-safe
  mutable ScanTurns scans;
};

}  // namespace gabion::gateway::objects
