// patronus-delay: holds every packet that netfilter puts into queue 0 for a fixed time, then lets it pass.
// This does what `tc netem delay` does, which not every kernel has.
//
//   iptables -A OUTPUT ... -j NFQUEUE --queue-num 0
//   patronus-delay MILLISECONDS
#include <arpa/inet.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>

// These headers come after those of the system, whose types they use.
#include <linux/netfilter.h>

#include <libnetfilter_queue/libnetfilter_queue.h>

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint32_t kPacketsMax = 100'000;
constexpr unsigned kReceiveBytes = 16U << 20U;

struct Held {
  std::uint32_t id = 0;
  Clock::time_point until;
};

struct Line {
  Clock::duration delay{};
  std::deque<Held> held;  // all wait equally long, so the first is always the next
};

int hold(nfq_q_handle*, nfgenmsg*, nfq_data* packet, void* data) {
  auto& line = *static_cast<Line*>(data);
  if (const nfqnl_msg_packet_hdr* header = nfq_get_msg_packet_hdr(packet))
    line.held.push_back({ntohl(header->packet_id), Clock::now() + line.delay});
  return 0;
}

// Lets all packets pass whose time is over. One verdict is for all packets up to its number.
void release(Line& line, nfq_q_handle* queue) {
  const auto now = Clock::now();
  std::uint32_t last = 0;
  bool any = false;
  while (!line.held.empty() && line.held.front().until <= now) {
    last = line.held.front().id;
    any = true;
    line.held.pop_front();
  }
  if (any) nfq_set_verdict_batch(queue, last, NF_ACCEPT);
}

// Shorter than a second, so that it fits `tv_nsec`.
timespec until_next(const Line& line) {
  using std::chrono::nanoseconds;
  if (line.held.empty()) return {0, nanoseconds(std::chrono::milliseconds(500)).count()};
  return {0, std::max<long>(0, nanoseconds(line.held.front().until - Clock::now()).count())};
}

int run(double milliseconds) {
  Line line;
  line.delay =
      std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double, std::milli>(milliseconds));
  nfq_handle* handle = nfq_open();
  nfq_q_handle* queue = handle == nullptr ? nullptr : nfq_create_queue(handle, 0, &hold, &line);
  if (queue == nullptr || nfq_set_mode(queue, NFQNL_COPY_META, 0) < 0 ||
      nfq_set_queue_maxlen(queue, kPacketsMax) < 0 ||
      nfq_set_queue_flags(queue, NFQA_CFG_F_GSO, NFQA_CFG_F_GSO) < 0) {
    std::perror("patronus-delay: cannot read netfilter's queue 0");
    return 1;
  }
  // Otherwise packets would wait longer while the nodes are busy.
  const sched_param priority{1};
  if (sched_setscheduler(0, SCHED_FIFO, &priority) != 0) std::perror("patronus-delay: no real-time priority");
  nfnl_rcvbufsiz(nfq_nfnlh(handle), kReceiveBytes);
  std::puts("ready");
  std::fflush(stdout);
  alignas(nlmsghdr) std::array<char, 65536> buffer;
  pollfd descriptor{nfq_fd(handle), POLLIN, 0};
  while (true) {
    const timespec wait = until_next(line);
    if (ppoll(&descriptor, 1, &wait, nullptr) > 0) {
      const ssize_t size = recv(descriptor.fd, buffer.data(), buffer.size(), 0);
      if (size < 0 && errno != EINTR && errno != ENOBUFS) {
        std::perror("patronus-delay");
        return 1;
      }
      if (size > 0) nfq_handle_packet(handle, buffer.data(), static_cast<int>(size));
    }
    release(line, queue);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const double milliseconds = argc == 2 ? std::atof(argv[1]) : 0;
  if (milliseconds <= 0 || milliseconds >= 1000) {
    std::fputs("usage: patronus-delay MILLISECONDS, from 0 to 1000\n", stderr);
    return 2;
  }
  return run(milliseconds);
}
