// This program encodes, decodes and computes what each release did, by the fixtures that the releases wrote.
#include "tests/core/formats/encodings.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/state/operation_table.h"

namespace patronus::formats::formats_test {
namespace {

// Its first line has the version.
std::vector<Lines> fixtures() {
  std::vector<Lines> all;
  for (const auto& release : std::filesystem::directory_iterator(PATRONUS_FIXTURES)) {
    std::ifstream file(release.path() / "encodings.txt");
    Lines lines;
    for (std::string line; std::getline(file, line);) lines.push_back(line);
    if (!lines.empty()) all.push_back(std::move(lines));
  }
  return all;
}

int version_of(const Lines& fixture) { return std::stoi(fixture.front().substr(fixture.front().find(' '))); }

std::string from_hex(const std::string& text) {
  std::string bytes;
  for (size_t at = 1; at < text.size(); at += 2)
    bytes += static_cast<char>(std::stoi(text.substr(at, 2), nullptr, 16));
  return bytes;
}

// The second and third word of the lines that begin with `kind`.
Named<std::string> lines_of(const Lines& fixture, const std::string& kind) {
  Named<std::string> found;
  for (const std::string& line : fixture) {
    std::string first;
    std::string second;
    std::string third;
    std::istringstream(line) >> first >> second >> third;
    if (first == kind) found.emplace_back(second, from_hex(third));
  }
  return found;
}

TEST(Encodings, EveryVersionHasAFixture) {
  std::set<int> versions;
  for (const Lines& fixture : fixtures()) versions.insert(version_of(fixture));
  for (protocol::Version version = protocol::kOldest; version <= protocol::kNewest; ++version)
    EXPECT_TRUE(versions.contains(version)) << version;
}

TEST(Encodings, AreWrittenAndComputedAsTheirReleaseDid) {
  for (const Lines& fixture : fixtures()) {
    const Lines now = encodings(version_of(fixture));
    const auto [then, today] = std::ranges::mismatch(fixture, now);
    EXPECT_EQ(then == fixture.end() ? "" : *then, today == now.end() ? "" : *today)
        << fixture.front() << " has changed; see 'A change of a format' in ARCHITECTURE.md";
  }
}

TEST(Encodings, OperationsAndMessagesAreRead) {
  for (const Lines& fixture : fixtures()) {
    const Named<WriteOp> expected = operations(version_of(fixture));
    const Named<std::string> stored = lines_of(fixture, "operation");
    ASSERT_EQ(stored.size(), expected.size());
    for (size_t i = 0; i < stored.size(); ++i)
      EXPECT_TRUE(decode_command(stored[i].second) == command_with(expected[i].second)) << stored[i].first;
    for (const auto& [name, bytes] : lines_of(fixture, "message")) {
      const std::optional<Message> message = decode_message(bytes);
      std::string again;
      if (message) encode_message(again, *message);
      EXPECT_EQ(hex(again), hex(bytes)) << name;
    }
  }
}

TEST(Encodings, RowsAreRead) {
  for (const Lines& fixture : fixtures()) {
    const std::string state = lines_of(fixture, "state").at(0).second;
    Reader in(state);
    StoreLoader loader(decode_base(in));
    for (const auto& [key, value] : lines_of(fixture, "row"))
      ASSERT_EQ(loader.add(from_hex(key), value).message(), "") << key;
    EXPECT_EQ(loader.check(in.u64()).message(), "");
  }
}

TEST(Encodings, NothingLacksASample) {
  std::set<std::string> names;
  for (const auto& [name, op] : operations(protocol::kNewest)) names.insert(name);
  EXPECT_EQ(names.size(), std::tuple_size_v<decltype(kOperations)>);
  EXPECT_EQ(messages(protocol::kNewest).size(), kMessageKinds);
  std::set<char> kinds;
  for (const int version : {protocol::kOldest, protocol::kNewest}) {
    for (const auto& [key, value] : lines_of(encodings(version), "row")) kinds.insert(from_hex(key).front());
  }
  // The next kind is one that no table has.
  const std::string next(1, static_cast<char>(kinds.size() + 1));
  EXPECT_EQ(StoreLoader(Base{}).add(next, "").message(), "a row of a kind that this version does not know");
}

}  // namespace
}  // namespace patronus::formats::formats_test
