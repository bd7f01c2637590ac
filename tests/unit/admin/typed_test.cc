// The three ways in which a document of the admin API is read.
#include <catch2/catch_test_macros.hpp>

#include "server/admin/cluster/cluster_documents.h"
#include "tools/admin/typed_answer.h"

namespace gabion::test {
namespace {

template <class Document>
std::string misfit_in(serve::doc::Reading how, std::string_view text) {
  Document out;
  serve::doc::Reader reader(how);
  return reader.read_members(boost::json::parse(text).as_object(), out) ? "" : reader.member + ": " + reader.wanted;
}

}  // namespace

TEST_CASE("a request may lack members and have others, but none of the wrong type") {
  const auto misfit = [](const char* text) {
    return misfit_in<serve::doc::MaintenanceRequest>(serve::doc::Reading::request, text);
  };
  CHECK(misfit(R"({"other":1})").empty());
  CHECK(misfit(R"({"seconds":-1})") == "seconds: a whole number");
  CHECK(misfit(R"({"nodes":["n1",2]})") == "nodes: a string");
  CHECK(misfit(R"({"node":null})") == "node: a string");  // taken as absent, it could widen the request
}

TEST_CASE("an answer of another release is shown, and an unknown state is never taken for a known one") {
  constexpr std::string_view kLater = R"({"name":"J-1","state":"queued","blocksDone":"many","blocksTotal":7,"other":1})";
  const auto job = admin::read_leniently<serve::doc::Job>(boost::json::parse(kLater).as_object());
  CHECK(job.name == "J-1");
  CHECK(serve::doc::word_of(job.state) == "unknown");
  CHECK(job.blocks_done == 0);
  CHECK(job.blocks_total == 7);
  CHECK(misfit_in<serve::doc::Job>(serve::doc::Reading::exact, kLater) == "type: a known word");
}

TEST_CASE("names fill the open segments of a path, whatever they contain") {
  CHECK(admin::filled_path("imports/{remote}/keys/{key}", {"{a}", "b/c"}) == "imports/%7Ba%7D/keys/b%2Fc");
}

}  // namespace gabion::test
