// Addresses are remembered when a name has none any more, and across restarts.
#include "io/programs/uv/net/address_book.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/programs/uv/limits.h"

namespace patronus::uv::address_book_test {
namespace {

class AddressBookTest : public ::testing::Test {
 protected:
  void open(const std::string& text) {
    book_.emplace(loop_.get(), text, [this](std::string saved) { saved_ = std::move(saved); });
  }
  NameAnswer find(const Address& name) {
    std::optional<NameAnswer> answer;
    book_->find(name, [&](const NameAnswer& found) { answer = found; });
    EXPECT_FALSE(answer) << "it is called from the loop";
    while (!answer) uv_run(loop_.get(), UV_RUN_ONCE);
    return *answer;
  }

  Loop loop_;
  std::optional<AddressBook> book_;
  std::string saved_;
};

// No name server is asked for such a name.
const Address kNoName{std::string(70, 'x'), 1};

TEST_F(AddressBookTest, RemembersWhatHasNoAnswer) {
  open("nonsense\n" + kNoName.text() + " 192.0.2.2:1 192.0.2.1:1 damaged\r\n");
  const NameAnswer answer = find(kNoName);
  EXPECT_NE(answer.failure, "");
  EXPECT_EQ(answer.addresses, (std::vector<std::string>{"192.0.2.1:1", "192.0.2.2:1"}));
}

TEST_F(AddressBookTest, KeepsTheReachedAddressUntilAnotherIsReached) {
  open("localhost:1 192.0.2.2:1 192.0.2.1:1 192.0.2.2:1\n");
  const Address name{"localhost", 1};
  NameAnswer answer = find(name);
  while (!answer.failure.empty()) answer = find(name);
  EXPECT_EQ(std::ranges::count(answer.addresses, "127.0.0.1:1"), 1);
  EXPECT_EQ(std::ranges::count(answer.addresses, "192.0.2.1:1"), 0);
  EXPECT_EQ(answer.addresses.back(), "192.0.2.2:1");
  book_->reached(name, "127.0.0.1:1");
  EXPECT_TRUE(saved_.starts_with("localhost:1 127.0.0.1:1 127.0.0.1:1")) << saved_;
  EXPECT_EQ(saved_.find("192.0.2"), std::string::npos) << saved_;
}

TEST_F(AddressBookTest, ForgetsTheNameThatWasUsedLongestAgo) {
  open("");
  for (uint16_t port = 1; port <= limits::kKnownNamesMax + 1; ++port)
    EXPECT_EQ(find({"localhost", port}).failure, "");
  EXPECT_EQ(static_cast<size_t>(std::ranges::count(saved_, '\n')), limits::kKnownNamesMax);
  EXPECT_EQ(saved_.find("localhost:1 "), std::string::npos);
}

}  // namespace
}  // namespace patronus::uv::address_book_test
