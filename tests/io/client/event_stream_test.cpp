#include "io/client/event_stream.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace patronus::client::event_stream_test {
namespace {

constexpr std::string_view kStream =
    "retry: 1000\n\n"
    "event: progress\ndata: {\"revision\":3}\nid: 3\n\n"
    "event: put\ndata: {\"key\":\"a\"}\n\nevent: delete\ndata: {\"key\":\"b\"}\nid: 7\n\n";

TEST(EventStream, GivesRevisionsWholeHoweverTheBytesCome) {
  for (const size_t size : {size_t{1}, size_t{7}, kStream.size()}) {
    std::vector<std::string> seen;
    EventStream stream([&](uint64_t revision, const std::vector<WatchEvent>& events) {
      std::string text = std::to_string(revision);
      for (const WatchEvent& event : events) text += " " + event.name + event.data;
      seen.push_back(text);
    });
    for (size_t at = 0; at < kStream.size(); at += size) stream.feed(kStream.substr(at, size));
    EXPECT_EQ(seen, (std::vector<std::string>{"3 progress{\"revision\":3}",
                                              "7 put{\"key\":\"a\"} delete{\"key\":\"b\"}"}));
  }
}

TEST(EventStream, IgnoresWhatComesAgain) {
  size_t revisions = 0;
  EventStream stream([&](uint64_t, const std::vector<WatchEvent>&) { ++revisions; });
  stream.feed(kStream);
  stream.feed("event: put\nda");
  stream.restart();
  stream.feed(kStream);
  EXPECT_EQ(revisions, 2U);
  EXPECT_EQ(stream.last(), 7U);
}

}  // namespace
}  // namespace patronus::client::event_stream_test
