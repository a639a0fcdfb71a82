// Checks periodically whether the files of certificates and revocation lists have changed. It does so on a
// thread of libuv's pool, so that the event loop never waits for a disk.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "io/programs/uv/loop.h"
#include "io/protocols/tls/file_changes.h"

namespace patronus::uv {

class CertificateReloader {
 public:
  explicit CertificateReloader(uv_loop_t* loop) : loop_(loop) {}
  // A running check continues, but its result is ignored.
  ~CertificateReloader();
  CertificateReloader(const CertificateReloader&) = delete;
  CertificateReloader& operator=(const CertificateReloader&) = delete;

  // Adds a watch. Its look(now, asked_by) runs on the pool, with `now` in Unix seconds, and returns a result
  // or nullopt. `on_found` gets the result on the loop.
  template <typename Watch, typename OnFound>
  void add(Watch watch, OnFound on_found) {
    add([watch = std::move(watch), on_found = std::move(on_found)](int64_t now,
                                                                   tls::AskedBy asked) mutable -> Tell {
      auto found = watch.look(now, asked);
      if (!found) return nullptr;
      return [found = std::move(*found), on_found] { on_found(found); };
    });
  }
  // Starts a check of all watches, unless one is running.
  void look();
  // Starts a check for an operator, after a running one if there is one. `on_done` is called after its
  // results were reported.
  void look_for_operator(std::function<void()> on_done);

 private:
  // Reports a result; runs on the loop.
  using Tell = std::function<void()>;
  // Runs on a thread of the pool. Returns null if there is nothing to report.
  using Look = std::function<Tell(int64_t now, tls::AskedBy asked)>;
  struct Watched {
    Look look;
    Tell tell;
  };
  using All = std::vector<Watched>;
  struct Looking;

  void add(Look look);
  void done(tls::AskedBy asked);

  uv_loop_t* loop_;
  std::shared_ptr<All> all_ = std::make_shared<All>();  // used by the pool's thread while a check runs
  Looking* looking_ = nullptr;
  std::function<void()> on_done_;  // for the operator who waits for a check
};

}  // namespace patronus::uv
