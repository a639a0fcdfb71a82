#include "io/programs/sdwan/site/lines.h"

#include <net/if.h>

#include <algorithm>

#include "io/programs/patronusctl/base/network.h"
#include "io/programs/sdwan/site/events.h"
#include "io/services/sdwan/probes/probe_key.h"

namespace patronus::ctl::agent {

void Lines::follow(const contract::PlannedSite& site) {
  const bool has_new_key = std::exchange(key_, site.probe_key) != site.probe_key;
  if (has_new_key && !lines_.empty()) log_line("received a new probe key for the site");
  std::erase_if(lines_, [&](const auto& line) {
    if (std::ranges::contains(site.lines, line.first, &contract::PlannedLine::address)) return false;
    log_line("uplink " + line.first + " was removed from the site");
    return true;
  });
  // Close all sockets that must move before opening any, since one uplink may take over the address of
  // another.
  const std::vector<Interface> here = interfaces_here();
  for (const contract::PlannedLine& planned : site.lines) {
    Line& line = lines_[planned.address];
    const auto placement =
        place_line(planned, resolver_.ip_of(planned.address), site.lines.size() == 1, here);
    const Placement* found = placement.if_ok();
    const unsigned number = found != nullptr ? if_nametoindex(found->device.c_str()) : 0;
    if (has_new_key || found == nullptr || line.placement != *found || line.device_number != number)
      line.socket.reset();
    line.placement = found != nullptr ? std::optional(*found) : std::nullopt;
    line.device_number = number;
    if (found == nullptr)
      set_state(line, {planned.address, false, "is not listening for probes: " + placement.message()});
  }
  for (auto& [address, line] : lines_) {
    if (line.placement && !line.socket) open(site.id, address, line);
  }
}

void Lines::open(const std::string& site, const std::string& address, Line& line) {
  std::optional<std::string> key = sdwan::read_probe_key(key_, site);
  if (!key)
    return set_state(line, {address, false, "is not listening for probes: the plan has no probe key"});
  auto socket = std::make_unique<ResponderSocket>(loop_, site, std::move(*key), line.placement->address);
  if (const auto error = socket->open(line.placement->device).failure()) {
    const bool is_in_use = error->message.ends_with(uv_strerror(UV_EADDRINUSE));
    const std::string why =
        is_in_use ? "UDP port " + std::to_string(line.placement->address.port) +
                        " is in use; find the process (such as a probe-responder) with ss -lunp and stop it"
                  : error->message;
    return set_state(line, {address, false, "is not listening for probes: " + why});
  }
  socket->on_peer_answer(on_peer_answer_);
  line.socket = std::move(socket);
  set_state(line, {address, true, "is listening for probes on " + line.placement->text()});
}

void Lines::set_state(Line& line, LineState state) {
  if (state != line.state) log_line("uplink " + state.address + " " + state.text);
  line.state = std::move(state);
}

ResponderSocket* Lines::socket_of(const std::string& address) const {
  const auto at = lines_.find(address);
  return at == lines_.end() ? nullptr : at->second.socket.get();
}

std::optional<Way> Lines::way_of(const std::string& address) const {
  const auto at = lines_.find(address);
  if (at == lines_.end() || !at->second.placement) return std::nullopt;
  return Way{at->second.placement->address.host, at->second.placement->device};
}

std::optional<Instant> Lines::heard(const std::string& address) const {
  const auto at = lines_.find(address);
  return at == lines_.end() || at->second.heard() == Instant{} ? std::nullopt
                                                               : std::optional(at->second.heard());
}

void Lines::note_heard(const std::string& address, Instant now) {
  if (const auto at = lines_.find(address); at != lines_.end()) at->second.heard_inside = now;
}

std::vector<LineState> Lines::states() const {
  std::vector<LineState> states;
  states.reserve(lines_.size());
  for (const auto& [address, line] : lines_) states.push_back(line.state);
  return states;
}

std::vector<Way> Lines::ways() const {
  std::vector<const Line*> open;
  for (const auto& [address, line] : lines_) {
    if (line.socket && !line.placement->device.empty()) open.push_back(&line);
  }
  std::ranges::sort(open, [](const Line* a, const Line* b) { return a->heard() > b->heard(); });
  std::vector<Way> ways;
  ways.reserve(open.size());
  for (const Line* line : open) ways.push_back({line->placement->address.host, line->placement->device});
  return ways;
}

}  // namespace patronus::ctl::agent
