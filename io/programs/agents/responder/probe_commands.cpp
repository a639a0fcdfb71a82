// patronusctl probe-responder and site probe-key: the site's side of the probes, and its key.
#include "io/programs/patronusctl/client/commands.h"

#include <string>

#include "io/programs/agents/responder/probe_responder.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/sdwan/tables.h"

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
  if (cluster.format() == Format::kTable) print_line("wrote the key of site " + id + " to " + given.file);
  return kOk;
}

int respond_to_probes(const Connection& connection, const ProbeResponder& given) {
  return run_probe_responder(given, connection.format);
}

}  // namespace

void add_probe_commands(const Verb& top) {
  auto& given = top.keep<ProbeResponder>();
  const auto simulated = [](const Option& option) {
    return option.with_default().under("A simulated line, for demonstrations");
  };
  top.add("probe-responder",
          "Responds to probes at a site, and forwards the probes that are meant for other sites. Runs until "
          "SIGTERM; SIGUSR1 prints its counters.",
          {respond_to_probes, given},
          {Option("--site", given.site,
                  "the site's id, which site probe-key prints; the responder can't look up a name")
               .required(),
           Option("--key-file", given.key_file,
                  "file of the site's key, as patronusctl site probe-key ID --out FILE writes it")
               .required(),
           Option("--listen", given.listen,
                  "where nodes and other sites' responders reach it, such as 0.0.0.0:7700")
               .required(),
           simulated({"--delay", given.delay, "the simulated delay of each datagram that it sends"}),
           simulated({"--jitter", given.jitter, "the largest random addition to the delay"}),
           simulated({"--loss", given.loss_pct, "how many of 100 datagrams get lost"}).range(0, 100),
           simulated({"--outage", given.outage, "for how long the line is down each time"}),
           simulated({"--outage-every", given.outage_every, "how often it goes down"})});

  auto& key = top.keep<ProbeKeyGiven>();
  top.group("site", "Sites, and what their responders need.")
      .add("probe-key",
           "The key that a site's responder needs. Anybody who has it can respond to probes as that site.",
           {show_key, key},
           {{"ID", key.site, "the site's name or id"},
            {"--out", key.file,
             "write the key to this file, readable only by its owner, instead of printing it"}});
}

}  // namespace patronus::ctl
