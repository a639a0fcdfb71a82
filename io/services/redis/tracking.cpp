#include "io/services/redis/tracking.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/node/activity/report.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/session.h"
#include "io/services/redis/tracker.h"

namespace patronus::redis {
namespace {

// The Frappe framework matches this exact text, and then runs without its cache.
constexpr std::string_view kNoTarget = "ERR The client ID you want redirect to does not exist";
constexpr std::string_view kTurnOffFirst =
    " before disabling tracking for this client, and then re-enabling it with a different mode.";

struct TrackingRequest {
  TrackingMode mode;
  std::vector<std::string_view> prefixes;
};

// These return an error for the client, or an empty text.
std::string read_tracking_options(Words args, TrackingRequest& options) {
  TrackingMode& mode = options.mode;
  for (size_t i = 0; i < args.size(); ++i) {
    const bool has_more = i + 1 < args.size();
    if (is_word(args[i], "redirect") && has_more) {
      if (mode.redirect != 0) return "ERR A client can only redirect to a single other client";
      const std::optional<int64_t> id = exact_number(args[++i]);
      if (!id || *id <= 0) return std::string(id ? kNoTarget : kNoInteger);
      mode.redirect = static_cast<uint64_t>(*id);
    } else if (is_word(args[i], "prefix") && has_more) {
      options.prefixes.push_back(args[++i]);
    } else if (is_word(args[i], "bcast")) {
      mode.broadcasts = true;
    } else if (is_word(args[i], "optin")) {
      mode.opts_in = true;
    } else if (is_word(args[i], "optout")) {
      mode.opts_out = true;
    } else if (is_word(args[i], "noloop")) {
      mode.skips_own_writes = true;
    } else {
      return std::string(kSyntaxError);
    }
  }
  return {};
}

std::string check_tracking_mode(const TrackingRequest& options, const Tracking& present) {
  const TrackingMode& mode = options.mode;
  if (!mode.broadcasts && !options.prefixes.empty())
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (present.is_on() && present.mode.broadcasts != mode.broadcasts)
    return "ERR You can't switch BCAST mode on/off" + std::string(kTurnOffFirst);
  if (mode.broadcasts && (mode.opts_in || mode.opts_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (mode.opts_in && mode.opts_out) return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  if ((mode.opts_in && present.mode.opts_out) || (mode.opts_out && present.mode.opts_in))
    return "ERR You can't switch OPTIN/OPTOUT mode" + std::string(kTurnOffFirst);
  return {};
}

std::string check_prefixes(Words prefixes, const Tracking& present, WorkMeter& meter) {
  const size_t count = prefixes.size() + present.prefixes.size();
  const auto is_long = [](std::string_view prefix) { return prefix.size() > limits::kTrackedPrefixBytesMax; };
  if (count > limits::kTrackedPrefixesMax || std::ranges::any_of(prefixes, is_long)) {
    return "ERR a connection can track at most " + std::to_string(limits::kTrackedPrefixesMax) +
           " prefixes of up to " + std::to_string(limits::kTrackedPrefixBytesMax) + " bytes each";
  }
  for (size_t i = 0; i < prefixes.size(); ++i) {
    const std::string_view prefix = prefixes[i];
    meter.add(count * (1 + work_of_bytes(prefix.size()) / 8));
    const auto overlaps = [&](std::string_view other) {
      return other.starts_with(prefix) || prefix.starts_with(other);
    };
    const auto error = [&](std::string_view which, std::string_view other) {
      return "ERR Prefix '" + std::string(prefix) + "' overlaps with " + std::string(which) + " prefix '" +
             std::string(other) + "'. Prefixes for a single client must not overlap.";
    };
    if (const auto old = std::ranges::find_if(present.prefixes, overlaps); old != present.prefixes.end())
      return error("an existing", *old);
    const Words later = prefixes.subspan(i + 1);
    if (const auto other = std::ranges::find_if(later, overlaps); other != later.end())
      return error("another provided", *other);
  }
  return {};
}

std::string_view check_tracking_client(const Asked& request) {
  const ServerView& server = request.server;
  if (!request.session.is_known()) return kNoAuthentication;
  if (!server.gateway.vouches(server.now)) return server.own.no_leader();
  return server.tracker.may_read_any(server.own, server.now) ? "" : kNoRightToKey;
}

void turn_tracking_on(const Asked& request, TrackingRequest&& options) {
  const ServerView& server = request.server;
  const Tracking& present = request.session.tracking;
  Tracker& tracker = server.tracker;
  std::string error(check_tracking_client(request));
  if (error.empty()) error = check_tracking_mode(options, present);
  if (error.empty()) error = check_prefixes(options.prefixes, present, server.gateway.meter());
  if (options.mode.broadcasts && options.prefixes.empty()) options.prefixes.emplace_back();
  if (error.empty() && !tracker.has_space_for(server.own, options.prefixes))
    error = "ERR the application is tracking too many prefixes on this node";
  if (!error.empty()) return request.out.error(error);
  TrackingMode& mode = options.mode;
  mode.is_remote = mode.redirect != 0 && !tracker.has_target(server.own, mode.redirect, server.now);
  if (mode.is_remote) {
    const activity::Gathered* all =
        server.ask_nodes(tracker.redirect_query(server.own, mode, options.prefixes, server.now));
    if (all == nullptr) return;
    const auto has_target = [](const auto& report) { return !report.second.redis.targets.empty(); };
    if (std::ranges::none_of(all->reports, has_target)) return request.out.error(kNoTarget);
  }
  tracker.turn_on(request.session.id, mode, options.prefixes, server.now);
  request.out.ok();
}

}  // namespace

void set_tracking(const Asked& request) {
  TrackingRequest options;
  if (const std::string error = read_tracking_options(request.words.subspan(3), options); !error.empty())
    return request.out.error(error);
  if (is_word(request.words[2], "on")) return turn_tracking_on(request, std::move(options));
  if (!is_word(request.words[2], "off")) return request.out.error(kSyntaxError);
  request.server.tracker.turn_off(request.session.id, request.server.now);
  request.out.ok();
}

void set_caching(const Asked& request) {
  Tracking& tracking = request.session.tracking;
  const bool is_yes = is_word(request.words[2], "yes");
  if (!tracking.is_on()) {
    return request.out.error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode "
        "enabled");
  }
  if (!is_yes && !is_word(request.words[2], "no")) return request.out.error(kSyntaxError);
  if (is_yes && !tracking.mode.opts_in)
    return request.out.error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  if (!is_yes && !tracking.mode.opts_out)
    return request.out.error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  tracking.has_caching = true;
  request.out.ok();
}

void describe_tracking(const Asked& request) {
  const Tracking& tracking = request.session.tracking;
  const TrackingMode& mode = tracking.mode;
  const std::pair<std::string_view, bool> flags[] = {{tracking.is_on() ? "on" : "off", true},
                                                     {"bcast", mode.broadcasts},
                                                     {"optin", mode.opts_in},
                                                     {"caching-yes", mode.opts_in && tracking.has_caching},
                                                     {"optout", mode.opts_out},
                                                     {"caching-no", mode.opts_out && tracking.has_caching},
                                                     {"noloop", mode.skips_own_writes},
                                                     {"broken_redirect", tracking.is_redirect_broken}};
  ReplyWriter& out = request.out;
  out.map(3);
  out.text("flags");
  out.set(static_cast<size_t>(std::ranges::count_if(flags, [](const auto& flag) { return flag.second; })));
  for (const auto& [name, is_set] : flags) {
    if (is_set) out.text(name);
  }
  out.text("redirect");
  out.number(tracking.shown_redirect());
  out.text("prefixes");
  out.array(tracking.prefixes.size());
  for (const std::string& prefix : tracking.prefixes) {
    request.server.gateway.meter().add(1 + work_of_bytes(prefix.size()));
    out.text(prefix);
  }
}

void get_redirect(const Asked& request) { request.out.number(request.session.tracking.shown_redirect()); }

}  // namespace patronus::redis
