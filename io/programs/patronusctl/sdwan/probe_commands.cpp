// patronusctl probe-responder and site probe-key: the site's side of the probes, and its key.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "io/base/percent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/sdwan/probe_responder.h"
#include "io/programs/patronusctl/sdwan/tables.h"

namespace patronus::ctl {
namespace {

int show_key(Cluster& cluster, const std::string& site, const std::string& file) {
  const OrExit<picojson::value> found = find_entity(cluster, kSiteKind, site);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const std::string id = text_of(std::get<picojson::value>(found), "id");
  const HttpReply reply = cluster.ask(get("/api/v1/sites/" + percent_encoded(id) + "/probe-key"));
  if (reply.status != 200) return explain(reply);
  const picojson::value answer = json_of(reply);
  if (!file.empty()) {
    if (const auto failed = write_file(file, text_of(answer, "key") + "\n", kPrivate, IfThere::kReplace)) {
      print_error(*failed);
      return kError;
    }
    if (cluster.format() == Format::kTable) print_line("wrote the key of site " + id + " to " + file);
    return kOk;
  }
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_rows({{"site", text_of(answer, "site")},
                {"key generation", text_of(answer, "key_generation")},
                {"key", text_of(answer, "key")}});
  }
  return kOk;
}

}  // namespace

void add_probe_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<ProbeResponder>();
  CLI::App* verb = app.add_subcommand("probe-responder",
                                      "A site's end of the probes: answers the nodes, and sends on to other "
                                      "sites what is for them. Runs until "
                                      "SIGTERM; SIGUSR1 prints what it has counted.");
  verb->add_option("--site", given->site,
                   "the site's id, which site probe-key prints; the responder can't look up a name")
      ->required();
  verb->add_option("--key-file", given->key_file,
                   "file of the site's key, as patronusctl site probe-key ID --out FILE writes it")
      ->required();
  verb->add_option("--listen", given->listen,
                   "where nodes and other sites' responders reach it, such as 0.0.0.0:7700")
      ->required();
  const char* const kLine = "A simulated line, for demonstrations";
  verb->add_option("--delay", given->delay, "until what it sends arrives")
      ->capture_default_str()
      ->group(kLine);
  verb->add_option("--jitter", given->jitter, "at most so much more")->capture_default_str()->group(kLine);
  verb->add_option("--loss", given->loss_pct, "how many of 100 datagrams get lost")
      ->check(CLI::Range(0, 100))
      ->capture_default_str()
      ->group(kLine);
  verb->add_option("--outage", given->outage, "for how long the line is down each time")
      ->capture_default_str()
      ->group(kLine);
  verb->add_option("--outage-every", given->outage_every, "how often it goes down")
      ->capture_default_str()
      ->group(kLine);
  verb->callback([&connection, &run, given] {
    run = [&connection, given] { return run_probe_responder(*given, connection.format); };
  });

  struct KeyGiven {
    std::string site;
    std::string file;
  };
  auto key = std::make_shared<KeyGiven>();
  CLI::App* site = app.add_subcommand("site", "Sites, and what their responders need.");
  site->require_subcommand(1);
  verb = site->add_subcommand(
      "probe-key", "The key that a site's responder needs. Whoever has it can answer for the site.");
  verb->add_option("ID", key->site, "the site's name or id")->required();
  verb->add_option("--out", key->file, "write it to this file, for its owner alone, rather than show it");
  let_do(verb, connection, run, [key](Cluster& cluster) { return show_key(cluster, key->site, key->file); });
}

}  // namespace patronus::ctl
