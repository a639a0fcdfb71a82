#include "io/services/redis/monitor.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

constexpr activity::ArgumentLimits kMonitorArguments{128, limits::kKiB, 8 * limits::kKiB};

// Appends a space and the argument, quoted and escaped as Redis does.
void append_quoted(std::string& line, std::string_view word) {
  constexpr std::string_view kEscaped = "\\\"\n\r\t\a\b";
  constexpr std::string_view kLetters = "\\\"nrtab";
  line += " \"";
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
      line += {'\\', kLetters[at]};
    } else if (byte < ' ' || byte > '~') {
      line.append("\\x").append(hex_encoded({&c, 1}));
    } else {
      line += c;
    }
  }
  line += '"';
}

std::string monitor_line(const Connection& connection, Words args, bool is_secret, int64_t database,
                         int64_t wall_ms) {
  // Redis prints microseconds, so pad the milliseconds with zeros.
  std::string line = std::to_string(wall_ms / 1'000) + "." +
                     std::to_string(1'000 + wall_ms % 1'000).substr(1) + "000 [" + std::to_string(database) +
                     " " + connection.client.address.text() + "]";
  for (const std::string& word : activity::shortened(is_secret ? args.first(1) : args, kMonitorArguments))
    append_quoted(line, word);
  if (is_secret && args.size() > 1) append_quoted(line, "(redacted)");
  return line;
}

}  // namespace

void Monitoring::tap(const Connection& connection, const Task& task, Words args, int64_t database, Now now) {
  const auto taps = taps_.find(connection.client.ledger()->name);
  const std::string_view name = task.info->name;
  // Redis doesn't show these either.
  if (taps == taps_.end() || task.info->is_internal() || name == "config" || name == "slowlog" ||
      name == "monitor")
    return;
  const activity::MonitorLine line{
      now.wall.unix_ms,
      redis_database(connection.session.first_namespace, task.info->has(kShared) ? 0 : database),
      monitor_line(connection, args, task.is(Handling::kGreet), database, now.wall.unix_ms)};
  const size_t bytes = sizeof(line) + line.ns.size() + line.text.size();
  gateway_.meter().add(taps->second.size() * limits::kRedisChangeWork + line.text.size() / 2);
  for (auto& [node, tap] : taps->second) {
    // Fair share: an application may use at most as much memory as remains free for the others.
    tap.has_lost_lines = tap.has_lost_lines || tap.bytes + bytes > limits::kRedisTapBytesMax ||
                         tap.bytes + tapped_bytes_ > limits::kRedisTapsBytesMax;
    if (tap.has_lost_lines) continue;
    tap.lines.push_back(line);
    tap.bytes += bytes;
    tapped_bytes_ += bytes;
  }
}

void Monitoring::drain_tap(const std::string& application, const NodeId& asker, activity::RedisReport& report,
                           Now now) {
  Tap drained = std::exchange(taps_[application][asker], {.until = now.mono + limits::kRedisTapLease});
  tapped_bytes_ -= drained.bytes;
  report.lines = std::move(drained.lines);
  report.has_lost_lines = drained.has_lost_lines;
}

void Monitoring::begin(ConnId conn, Connection& connection, const Task& task) {
  const size_t reply_at = connection.output.size();
  // Like Redis, ignore a repeated MONITOR.
  if (connection.is_monitor) return;
  Monitors& monitors = monitors_[connection.client.ledger()->name];
  if (monitors.all.size() == limits::kRedisMonitorsMax) {
    connection.out().error("ERR an application can have at most " +
                           std::to_string(limits::kRedisMonitorsMax) + " monitors per node");
    return counter_.count(connection, task, reply_at);
  }
  connection.is_monitor = true;
  connection.gathering = std::make_unique<Gathering>(Gathering{task});
  monitors.all[conn] = monitors.polls + 1;
  next_poll_ = Instant{};
}

void Monitoring::end(ConnId conn, Connection& connection) {
  if (std::exchange(connection.is_monitor, false))
    monitors_.at(connection.client.ledger()->name).all.erase(conn);
}

void Monitoring::serve(Now now) {
  next_poll_ = now.mono + limits::kRedisMonitorInterval;
  for (auto& [application, taps] : taps_) {
    std::erase_if(taps, [&](const auto& entry) {
      if (entry.second.until <= now.mono) tapped_bytes_ -= entry.second.bytes;
      return entry.second.until <= now.mono;
    });
  }
  std::erase_if(taps_, [](const auto& entry) { return entry.second.empty(); });
  std::erase_if(monitors_,
                [](const auto& entry) { return entry.second.all.empty() && !entry.second.is_polling; });
  for (auto& [application, monitors] : monitors_) {
    if (std::exchange(monitors.is_polling, true)) continue;
    ++monitors.polls;
    const auto done = [this, &own = monitors](const std::shared_ptr<const activity::Gathered>& all) {
      own.is_polling = false;
      show_lines(own, *all, ports_.now());
    };
    if (!gatherer_.ask({activity::Topic::kRedisMonitor, application}, done, now)) monitors.is_polling = false;
  }
}

void Monitoring::show_lines(const Monitors& monitors, const activity::Gathered& all, Now now) {
  std::vector<const activity::MonitorLine*> lines;
  bool has_lost_lines = false;
  for (const auto& [node, report] : all.reports) {
    for (const activity::MonitorLine& line : report.redis.lines) lines.push_back(&line);
    has_lost_lines = has_lost_lines || report.redis.has_lost_lines;
  }
  std::ranges::stable_sort(lines, {}, &activity::MonitorLine::wall_ms);
  for (const auto& [conn, first_poll] : monitors.all) {
    Connection& connection = clients_.at(conn);
    if (first_poll > monitors.polls || connection.is_killed) continue;
    clients_.touch(connection);
    if (connection.gathering && connection.gathering->task.is(Handling::kMonitor)) {
      // All nodes have a tap now, so the monitor sees whatever a client sends after this reply.
      const size_t reply_at = connection.output.size();
      connection.out().ok();
      counter_.count(connection, std::exchange(connection.gathering, nullptr)->task, reply_at);
      continue;
    }
    const auto may_read = [&](std::string_view ns) {
      return gateway_.authorize(connection.session.caller, Action::kRead, ns) == Permission::kGiven;
    };
    connection.is_killed =
        has_lost_lines ||
        connection.output.size() + connection.place.output > limits::kRedisMonitorBytesMax ||
        !gateway_.confirm(connection.session.caller, now) || !may_read(connection.session.first_namespace);
    if (connection.is_killed) continue;
    for (const activity::MonitorLine* line : lines) {
      gateway_.meter().add(limits::kRedisDeliveryWork + work_of_bytes(line->text.size()));
      if (line->ns == connection.session.first_namespace || may_read(line->ns))
        connection.out().simple(line->text);
    }
  }
}

}  // namespace patronus::redis
