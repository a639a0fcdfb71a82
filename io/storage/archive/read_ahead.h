// Fetches the next objects on other threads while the caller works on one. An hour of the log has 3,600
// objects until they are merged, so a restore would otherwise spend its time on round trips.
#pragma once

#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/objects.h"

namespace patronus::archive {

class ReadAhead final : public backup::Objects {
 public:
  // `open` gives each thread a connection of its own. The threads start with the first call of expect().
  ReadAhead(backup::Objects& direct, std::function<std::unique_ptr<backup::Objects>()> open);
  ~ReadAhead() override;
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // Starts to prefetch these objects, in order. Replaces the previous list.
  void expect(std::vector<std::string> names);

  Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) override;
  Result<backup::Listing> list(const std::string& folder) override { return direct_.list(folder); }
  Result<> write(const std::string& name, std::string_view bytes) override {
    return direct_.write(name, bytes);
  }
  Result<> remove(const std::string& name) override { return direct_.remove(name); }
  bool keeps_versions() const override { return direct_.keeps_versions(); }

 private:
  using Read = Result<std::optional<std::string>>;
  struct Fetch {
    std::string name;
    std::future<Read> result;
  };
  class Threads;

  void start_fetches();

  backup::Objects& direct_;
  std::function<std::unique_ptr<backup::Objects>()> open_;
  std::deque<std::string> expected_;  // after those in fetches_
  std::deque<Fetch> fetches_;
  std::unique_ptr<Threads> threads_;
};

}  // namespace patronus::archive
