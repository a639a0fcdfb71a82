#include "io/programs/patronusctl/client/verbs.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <iostream>
#include <memory>
#include <random>
#include <thread>
#include <utility>

#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"

namespace patronus::ctl {

void let_do(CLI::App* verb, const Connection& connection, std::function<int()>& run,
            std::function<int(Cluster&)> act) {
  verb->callback([&connection, &run, act = std::move(act)] {
    run = [&connection, act] {
      Cluster cluster(connection);
      if (cluster.fault()) {
        print_error(*cluster.fault());
        return kUsage;
      }
      return act(cluster);
    };
  });
}

void let_diagnose(CLI::App* verb, const Connection& connection, std::function<int()>& run,
                  std::function<int(Cluster&)> act) {
  auto file = std::make_shared<std::string>();
  verb->add_option("--cluster-secret-file", *file,
                   "instead of a login [PATRONUS_CLUSTER_SECRET, or that of this machine's node]");
  let_do(verb, connection, run, [file, act = std::move(act)](Cluster& cluster) -> int {
    if (!file->empty() || has_cluster_secret()) {
      std::optional<std::string> secret = read_cluster_secret(*file);
      if (!secret && !file->empty()) return kUsage;
      cluster.use_cluster_secret(std::move(secret).value_or(""), *file);
    }
    return act(cluster);
  });
}

std::string how_to_see_more(bool has_leader) {
  if (has_leader) return "patronusctl login";
  return "a login needs a leader, so run this as root on a node's machine, or with --cluster-secret-file "
         "FILE";
}

int explain_diagnostic(Cluster& cluster, const HttpReply& reply) {
  if (reply.status != 401 || status_of(cluster)->healthy) return explain(reply);
  print_error("not logged in; " + how_to_see_more(false));
  return kNotAllowed;
}

Question get(std::string path) {
  Question question;
  question.path = std::move(path);
  return question;
}

Answer<contract::ClusterStatus> status_of(Cluster& cluster) {
  return Answer<contract::ClusterStatus>(cluster.ask_status());
}

void print_stake(Cluster& cluster, const char* when) {
  if (cluster.format() == Format::kJson) return;
  const auto status = status_of(cluster);
  if (!status->is_complete()) return;
  size_t well = 0;
  size_t members = 0;
  for (const contract::NodeView& node : status->nodes) {
    if (node.is_replica()) continue;
    ++members;
    if (node.healthy && !node.draining) ++well;
  }
  print_line(std::string(when) + ": leader " + shown(status->leader) + ", " + shown(well) + " of " +
             shown(members) + " nodes take part, quorum " + shown(status->quorum) + ", failure tolerance " +
             shown(status->failure_tolerance));
}

bool person_agrees(const std::string& step) {
  print_data(step + "? type yes: ");
  std::cout.flush();
  std::string said;
  std::getline(std::cin, said);
  if (said == "yes") return true;
  print_error("nothing was done");
  return false;
}

bool may_go_on(const Cluster& cluster, const std::string& step) {
  const bool is_asked = !cluster.yes() && cluster.format() == Format::kTable && ::isatty(STDIN_FILENO) == 1;
  if (!is_asked && !cluster.yes()) print_warning("this will " + step);
  return !is_asked || person_agrees(step);
}

int print_done(const Cluster& cluster, std::string_view field, std::string_view sentence) {
  HttpReply done;
  json::Writer(done.body).begin_object().field(field, true).finish();
  return tell(cluster, done, sentence);
}

int print_plan(const Cluster& cluster, std::string_view step) {
  HttpReply plan;
  json::Writer(plan.body).begin_object().field("would", step).finish();
  return tell(cluster, plan, "would " + std::string(step));
}

void await_status(Cluster& cluster, const std::function<bool(const contract::ClusterStatus&)>& shows_it) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (std::chrono::steady_clock::now() < until) {
    if (const auto status = status_of(cluster); !status->is_complete() || shows_it(*status)) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

int list_pages(Cluster& cluster, const std::string& path, const std::vector<std::string>& names,
               const std::function<std::vector<std::string>(const picojson::value&)>& row_of,
               size_t items_max) {
  const std::string separator = path.find('?') == std::string::npos ? "?" : "&";
  Table rows;
  std::string all;
  json::Writer out(all);
  out.begin_object().begin_array("items");
  std::string cursor;
  size_t pages = 0;
  do {
    const HttpReply reply =
        cluster.ask(get(path + (cursor.empty() ? "" : separator + "cursor=" + percent_encoded(cursor))));
    if (reply.status != 200) return explain(reply);
    const picojson::value body = json_of(reply);
    for (const picojson::value& item : array_of(body, "items")) {
      if (rows.size() == items_max) break;
      out.raw(item.serialize());
      rows.push_back(row_of(item));
    }
    cursor = rows.size() == items_max ? "-" : text_of(body, "cursor");
  } while (cursor != "-" && ++pages < limits::kCtlPagesMax);
  out.finish();
  if (cluster.format() == Format::kJson) {
    print_line(all);
  } else {
    print_table(names, rows);
  }
  if (cursor == "-") return kOk;
  print_error("the list is longer than this; name less of it, such as by --prefix");
  return kError;
}

}  // namespace patronus::ctl
