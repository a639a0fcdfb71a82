#include "io/programs/uv/net/name_look_up.h"

#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/assert.h"
#include "io/base/limits.h"
#include "io/programs/uv/limits.h"

namespace patronus::uv {

struct NameLookUp::Mailbox {
  void put(NameAnswer&& result) {
    const std::lock_guard<std::mutex> guard(mutex);
    answer = std::move(result);
    if (bell != nullptr) uv_async_send(bell);
  }

  std::mutex mutex;
  uv_async_t* bell = nullptr;  // null once nobody waits
  std::optional<NameAnswer> answer;
};

namespace {

std::string failure_of(int status) {
  if (status == EAI_AGAIN) return "temporary failure";
  return status == EAI_NONAME ? "name or service not known" : ::gai_strerror(status);
}

NameAnswer resolve(const Address& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int status = ::getaddrinfo(name.host.c_str(), nullptr, &hints, &first); status != 0)
    return {{}, failure_of(status)};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(first, &::freeaddrinfo);
  NameAnswer answer;
  for (const addrinfo* one = first; one != nullptr && answer.addresses.size() < limits::kNameRecordsMax;
       one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) ==
        0)
      answer.addresses.push_back(Address{text.data(), name.port}.text());
  }
  return answer;
}

}  // namespace

NameLookUp::NameLookUp(uv_loop_t* loop, std::function<void(NameAnswer&&)> on_answer)
    : on_answer_(std::move(on_answer)), mailbox_(std::make_shared<Mailbox>()) {
  uv_async_init(loop, answered_.get(), [](uv_async_t* handle) { Handle<uv_async_t>::call(handle); });
  answered_.on([this] { take_answer(); });
  mailbox_->bell = answered_.get();
}

NameLookUp::~NameLookUp() {
  const std::lock_guard<std::mutex> guard(mailbox_->mutex);
  mailbox_->bell = nullptr;
}

void NameLookUp::ask(const Address& name) {
  PATRONUS_ASSERT(!is_asking_, "one look-up at a time");
  is_asking_ = true;
  try {
    std::thread([mailbox = mailbox_, name] { mailbox->put(resolve(name)); }).detach();
  } catch (const std::system_error& error) {
    mailbox_->put({{}, error.what()});
  }
}

void NameLookUp::take_answer() {
  std::optional<NameAnswer> answer;
  {
    const std::lock_guard<std::mutex> guard(mailbox_->mutex);
    answer.swap(mailbox_->answer);
  }
  if (!answer) return;
  is_asking_ = false;
  on_answer_(std::move(*answer));
}

}  // namespace patronus::uv
