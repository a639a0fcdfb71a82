// Both ends of a link in one process, which also plays a process that misuses the memory.
#include "io/programs/uv/script_link.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/random.h"

namespace patronus::uv::script_link_test {

class ScriptLinkTest : public ::testing::Test {
 protected:
  ScriptLinkTest() {
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets_.data()), 0);
    node_ = ScriptLink::open(ScriptLink::End::kNode, sockets_[0], memory_);
    process_ = ScriptLink::open(ScriptLink::End::kProcess, sockets_[1], memory_);
  }
  void TearDown() override {
    for (const int descriptor : {memory_, sockets_[0], sockets_[1]}) ::close(descriptor);
  }
  [[nodiscard]] bool is_rung(size_t end) const {
    pollfd readable{sockets_.at(end), POLLIN, 0};
    return ::poll(&readable, 1, 0) > 0;
  }

  int memory_ = ScriptLink::make_memory();
  std::array<int, 2> sockets_{};
  std::unique_ptr<ScriptLink> node_;
  std::unique_ptr<ScriptLink> process_;
};

TEST_F(ScriptLinkTest, MessagesOfAnySizeArriveInOrder) {
  Random random(1);
  std::vector<std::string> sent;
  std::vector<std::string> heard;
  for (const size_t size : {0U, 1U, 131'060U, 2U, 5U, 400'000U, 70'000U, 70'000U, 3U}) {
    std::string& message = sent.emplace_back(size, '\0');
    for (char& byte : message) byte = static_cast<char>(random.next());
    process_->post(message);
  }
  while (node_->has_news()) {
    if (auto message = node_->take()) heard.push_back(*message);
    process_->flush();
  }
  EXPECT_TRUE(heard == sent);
  EXPECT_FALSE(process_->has_output());
}

TEST_F(ScriptLinkTest, TheSocketIsUsedOnlyForAnEndThatSleeps) {
  process_->post("a");
  EXPECT_FALSE(is_rung(0));
  EXPECT_FALSE(node_->doze()) << "it would miss the message";
  EXPECT_EQ(node_->take(), "a");
  EXPECT_TRUE(node_->doze());
  process_->post(std::string(200'000, 'b'));
  EXPECT_TRUE(is_rung(0));
  EXPECT_TRUE(process_->doze());
  EXPECT_TRUE(node_->wake_up());
  EXPECT_FALSE(node_->take());
  EXPECT_TRUE(is_rung(1)) << "there is room for the rest";
  ::shutdown(sockets_[1], SHUT_RDWR);
  EXPECT_FALSE(node_->wake_up());
}

TEST_F(ScriptLinkTest, TheNodeSurvivesWhateverIsInTheMemory) {
  struct stat about{};
  ASSERT_EQ(::fstat(memory_, &about), 0);
  EXPECT_NE(::ftruncate(memory_, 0), 0) << "the node's next access would end it";
  const auto size = static_cast<size_t>(about.st_size);
  void* shared = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, memory_, 0);
  Random random(1);
  for (const unsigned shift : {0U, 46U, 48U}) {
    for (uint64_t& word : std::span(static_cast<uint64_t*>(shared), size / 8)) word = random.next() >> shift;
    node_ = ScriptLink::open(ScriptLink::End::kNode, sockets_[0], memory_);
    node_->post(std::string(300'000, 'a'));
    while (node_->take()) node_->flush();
    EXPECT_TRUE(node_->is_broken()) << shift;
  }
  ::munmap(shared, size);
}

}  // namespace patronus::uv::script_link_test
