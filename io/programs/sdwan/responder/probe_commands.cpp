// patronusctl probe-responder and site probe-key: the site's side of the probes, and its key.
#include "io/programs/patronusctl/client/commands.h"

#include <string>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/sdwan/commands/tables.h"
#include "io/programs/sdwan/responder/probe_responder.h"

namespace patronus::ctl {
namespace {

struct ProbeKeyGiven {
  std::string site;
  std::string file;
};

int show_key(Cluster& cluster, const ProbeKeyGiven& given) {
  const std::string id = find_entity(cluster, kSiteKind, given.site).id;
  const auto key = call(cluster, to(contract::kGetProbeKey, id));
  if (given.file.empty())
    return tell_rows(
        cluster, key,
        {{"site", key->site}, {"key generation", shown(key->key_generation)}, {"key", key->key}});
  or_stop(write_file(given.file, key->key + "\n", kPrivate, IfThere::kReplace));
  cluster.printer().for_people("wrote the probe key for site " + id + " to " + given.file);
  return kOk;
}

int respond_to_probes(const Connection& connection, const ProbeResponder& given) {
  return run_probe_responder(given, connection.printer);
}

}  // namespace

void add_probe_commands(const Verb& top) {
  auto& given = top.keep<ProbeResponder>();
  const auto simulated = [](const Option& option) {
    return option.with_default().under("Uplink simulation (for demos)");
  };
  top.add("probe-responder",
          "Respond to probes at a site and forward probes addressed to other sites. Runs until "
          "SIGTERM; SIGUSR1 prints its counters.",
          {respond_to_probes, given},
          {Option("--site", given.site, "site ID, as printed by site probe-key; site names are not accepted")
               .required(),
           Option("--key-file", given.key_file,
                  "probe key file, as written by patronusctl site probe-key ID --out FILE")
               .required(),
           Option("--listen", given.listen,
                  "listen address for probes from nodes and other sites, such as 0.0.0.0:7700")
               .required(),
           simulated({"--delay", given.delay, "delay added to each outgoing datagram"}),
           simulated({"--jitter", given.jitter, "maximum random extra delay"}),
           simulated({"--loss", given.loss_pct, "packet loss in percent"}).range(0, 100),
           simulated({"--outage", given.outage, "duration of each outage"}),
           simulated({"--outage-every", given.outage_every, "interval between outages"})});

  auto& key = top.keep<ProbeKeyGiven>();
  top.group("site", "Manage sites, their agents and their probe responders.")
      .add("probe-key",
           "Print the key for a site's probe responder. Anyone with this key can respond to probes as that "
           "site.",
           {show_key, key},
           {{"ID", key.site, "site name or ID"},
            {"--out", key.file,
             "write the key to this file, readable only by its owner, instead of printing it"}});
}

}  // namespace patronus::ctl
