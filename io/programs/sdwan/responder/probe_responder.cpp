#include "io/programs/sdwan/responder/probe_responder.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/sdwan/responder/responder_socket.h"
#include "io/programs/sdwan/responder/simulated_line.h"
#include "io/programs/uv/loop.h"
#include "io/protocols/auth/secret.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/probes/responder.h"

namespace patronus::ctl {
namespace {

constexpr Duration kLineTimeMax = std::chrono::hours(1);

using Counts = std::vector<std::pair<const char*, uint64_t>>;

Counts counts_of(const sdwan::ResponderCounts& counts) {
  return {{"probes", counts.probes},       {"forwards", counts.forwards},   {"answered", counts.answered},
          {"timed_out", counts.timed_out}, {"refused", counts.refused},     {"forged", counts.forged},
          {"replayed", counts.replayed},   {"malformed", counts.malformed}, {"stray", counts.stray},
          {"unsent", counts.unsent}};
}

// Runs the responder with a socket, a timer and signals.
class Process final {
 public:
  Process(std::string site, std::string key, const Address& where, const LineFaults& faults, Printer printer)
      : printer_(printer), socket_(loop_.get(), std::move(site), std::move(key), where) {
    if (faults.any()) {
      line_.emplace(faults, random_word());
      socket_.send_through([this](const sdwan::UdpAddress& to, std::string_view datagram) {
        line_->put(monotonic_now(), to, datagram);
        await_arrival();
      });
    }
    for (uv::Handle<uv_signal_t>* handle : {&usr1_, &terminate_, &interrupt_})
      uv_signal_init(loop_.get(), handle->get());
  }

  int run(const std::string& site) {
    if (const auto failed = socket_.open("").failure()) {
      print_error("--listen " + failed->message);
      return kError;
    }
    const auto on_signal = [](uv::Handle<uv_signal_t>& handle, int number, std::function<void()> act) {
      handle.on(std::move(act));
      uv_signal_start(
          handle.get(), [](uv_signal_t* raw, int) { uv::Handle<uv_signal_t>::call(raw); }, number);
    };
    on_signal(usr1_, SIGUSR1, [this] { tell(); });
    on_signal(terminate_, SIGTERM, [this] { loop_.stop(); });
    on_signal(interrupt_, SIGINT, [this] { loop_.stop(); });
    say_ready(site);
    loop_.run();
    tell();
    // The loop would wait for the system's resolver, which can't be cancelled.
    if (socket_.is_looking_up()) std::_Exit(kOk);
    return kOk;
  }

 private:
  void deliver() {
    while (const std::optional<SimulatedLine::Datagram> one = line_->take(monotonic_now()))
      (void)socket_.send_directly(one->to, one->bytes);
    await_arrival();
  }

  void await_arrival() {
    if (line_->next() == Instant::never()) return;
    const int64_t wait_ms = std::max<int64_t>(in_ms(line_->next() - monotonic_now()) + 1, 1);
    uv_update_time(loop_.get());  // timers count from the loop's time, which may be old
    arrival_.start(static_cast<uint64_t>(wait_ms));
  }

  void say_ready(const std::string& site) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("site", site).field("address", socket_.bound().text()).finish();
    say(printer_.is_json() ? text
                           : "responding to probes for site " + site + " on " + socket_.bound().text());
  }

  void tell() {
    std::string text;
    if (printer_.is_json()) {
      json::Writer out(text);
      out.begin_object();
      for (const auto& [name, count] : counts_of(socket_.responder().counts())) out.field(name, count);
      out.finish();
    } else {
      text = join(counts_of(socket_.responder().counts()), "  ", [](const auto& count) {
        return std::string(count.first) + " " + std::to_string(count.second);
      });
    }
    say(text);
  }

  // Flushes, so that a program that reads the output gets each line at once.
  static void say(const std::string& line) {
    print_line(line);
    std::fflush(stdout);
  }

  Printer printer_;
  uv::Loop loop_;
  ResponderSocket socket_;
  std::optional<SimulatedLine> line_;  // nullopt: everything is sent at once
  uv::Timer arrival_{loop_.get(), [this] { deliver(); }};  // of the next datagram on the simulated line
  uv::Handle<uv_signal_t> usr1_;
  uv::Handle<uv_signal_t> terminate_;
  uv::Handle<uv_signal_t> interrupt_;
};

// Prints an error and returns nullopt if an option is wrong.
std::optional<LineFaults> line_faults(const ProbeResponder& given) {
  LineFaults faults;
  faults.loss_pct = static_cast<uint32_t>(given.loss_pct);
  for (const auto& [name, text, duration] :
       {std::tuple("--delay", &given.delay, &faults.delay),
        std::tuple("--jitter", &given.jitter, &faults.jitter),
        std::tuple("--outage", &given.outage, &faults.outage),
        std::tuple("--outage-every", &given.outage_every, &faults.outage_every)}) {
    const std::optional<Duration> parsed = parse_duration(*text);
    if (!parsed || *parsed > kLineTimeMax) {
      print_error("invalid " + std::string(name) + " '" + *text +
                  "': expected a duration of up to 1h, such as 500ms or 30s");
      return std::nullopt;
    }
    *duration = *parsed;
  }
  if (faults.outage <= faults.outage_every) return faults;
  print_error("--outage (the outage duration) must not exceed --outage-every (the interval)");
  return std::nullopt;
}

}  // namespace

int run_probe_responder(const ProbeResponder& given, Printer printer) {
  const std::optional<Address> where = parse_address(given.listen, "0.0.0.0");
  if (!where)
    throw Stop{kUsage, "invalid --listen '" + given.listen + "': expected an address such as 0.0.0.0:7700"};
  if (given.site.empty() || given.site.size() > limits::kTableIdBytesMax)
    throw Stop{kUsage, "invalid --site '" + given.site + "': expected a site ID; see patronusctl site list"};
  const std::optional<LineFaults> faults = line_faults(given);
  if (!faults) return kUsage;
  std::string text = or_stop(read_text(given.key_file), "--key-file ");
  std::optional<std::string> key = sdwan::read_probe_key(text, given.site);
  auth::wipe(text);
  if (!key)
    throw Stop{kError, "--key-file " + given.key_file + " does not contain the key for site " + given.site +
                           "; get it with patronusctl site probe-key " + given.site};
  Process process(given.site, std::move(*key), *where, *faults, printer);
  return process.run(given.site);
}

}  // namespace patronus::ctl
