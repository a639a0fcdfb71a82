// Replaces private files on a thread of its own, so that a slow disk delays no probe.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "io/base/worker.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/sdwan/site/events.h"

namespace patronus::ctl::agent {

// The destructor finishes all pending writes.
class FileWriter {
 public:
  // Queues a write. The background thread calls `content`, unless a later write to the same path replaces it
  // first. Errors are logged.
  void write(const std::string& path, std::function<std::string()> content) {
    worker_.submit([&](Files& waiting) { waiting[path] = std::move(content); });
  }

 private:
  using Files = std::map<std::string, std::function<std::string()>>;

  void run() {
    std::set<std::string> failing;
    for (bool goes_on = true; goes_on;) {
      goes_on = worker_.wait([](const Files& waiting) { return !waiting.empty(); });
      for (const auto& [path, content] :
           worker_.locked([](Files& waiting) { return std::exchange(waiting, {}); })) {
        const auto error = write_file(path, content(), kPrivate, IfThere::kReplace).failure();
        if (!error) failing.erase(path);
        if (error && failing.insert(path).second)
          log_line(error->message + "; the agent would load stale data after a restart");
      }
    }
  }

  Worker<Files> worker_{[] {}, [this] { run(); }};
};

}  // namespace patronus::ctl::agent
