// The documents of the admin API about edge caches. Values.
#pragma once

#include <cstdint>

#include "server/admin/described.h"

namespace gabion::serve::doc {

struct EdgeSettings {
  std::optional<std::vector<std::string>> addresses, peers;
  std::optional<std::string> origin, url;
  std::optional<std::uint64_t> cache_bytes;
};
BOOST_DESCRIBE_STRUCT(EdgeSettings, (), (addresses, peers, origin, url, cache_bytes))

struct NewEdge : EdgeSettings {
  std::string name, tenant;
  std::optional<std::string> bucket;
  std::optional<std::uint64_t> keep_seconds;
};
BOOST_DESCRIBE_STRUCT(NewEdge, (EdgeSettings), (name, tenant, bucket, keep_seconds))

struct Edge {
  std::string name, tenant;
  std::optional<std::string> bucket;
  bool scope_deleted = false;  // the tenant or bucket is gone, so nothing is cached
  std::vector<std::string> addresses, peers;
  std::string origin, url;
  std::uint64_t keep_seconds = 0, cache_bytes = 0;
  std::optional<Time> last_seen;
  std::uint64_t requests = 0, hits = 0, misses = 0, saved_bytes = 0, fetched_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Edge, (),
                      (name, tenant, bucket, scope_deleted, addresses, peers, origin, url, keep_seconds, cache_bytes, last_seen,
                       requests, hits, misses, saved_bytes, fetched_bytes))

struct EdgeList {
  std::vector<Edge> items;
};
BOOST_DESCRIBE_STRUCT(EdgeList, (), (items))

struct EdgeConfiguration {
  std::string name, nginx;
};
BOOST_DESCRIBE_STRUCT(EdgeConfiguration, (), (name, nginx))

struct EdgeRemoved {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(EdgeRemoved, (), (name))

inline constexpr Operation<EdgeList> kListEdges{"GET", "edges", "ListEdges", "The edge caches and the bytes that they saved."};
inline constexpr Operation<EdgeConfiguration, NewEdge> kAddEdge{"POST", "edges", "AddEdge", "Register an edge cache."};
inline constexpr Operation<EdgeConfiguration> kGetEdge{"GET", "edges/{name}", "GetEdge", "The nginx configuration of an edge."};
inline constexpr Operation<EdgeConfiguration, EdgeSettings> kChangeEdge{"POST", "edges/{name}", "ChangeEdge",
                                                                        "Change an edge's addresses, peers or size."};
inline constexpr Operation<EdgeRemoved> kRemoveEdge{"POST", "edges/{name}/remove", "RemoveEdge", "Stop using an edge's cache."};

}  // namespace gabion::serve::doc
