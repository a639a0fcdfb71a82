// The exporter's metrics, and the listener at which Prometheus reads them.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>

#include "io/base/values/address.h"

namespace patronus::ctl::postgres {

struct ExportMetrics {
  using Time = std::chrono::steady_clock::time_point;

  // All changes up to this time are in the database. Initially it is the start of the process.
  std::atomic<Time> complete_at = std::chrono::steady_clock::now();
  std::atomic<bool> is_active = false;
  std::atomic<uint64_t> revision = 0;
  std::atomic<uint64_t> copies = 0;
  std::atomic<uint64_t> failures = 0;

  // In Prometheus's text format.
  [[nodiscard]] std::string text(Time now) const;
};

// Serves GET /metrics in a thread, to one client at a time.
class MetricsListener {
 public:
  // Throws Failure if it can't listen. `metrics` must outlive it.
  MetricsListener(const Address& address, const ExportMetrics& metrics);
  ~MetricsListener();
  MetricsListener(const MetricsListener&) = delete;
  MetricsListener& operator=(const MetricsListener&) = delete;

 private:
  void serve(const std::stop_token& stop) const;

  const ExportMetrics& metrics_;
  int socket_;
  std::jthread thread_;
};

}  // namespace patronus::ctl::postgres
