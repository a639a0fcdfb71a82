#include "io/programs/patronusctl/installer/authority/replace_authority.h"

#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "io/contract/cluster/authority_change.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/uv/trust_files.h"
#include "io/protocols/tls/trust.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

using contract::AuthorityProgress;
using contract::AuthorityStep;

constexpr auto kAuthorityPollInterval = std::chrono::milliseconds(500);
constexpr std::array kStepTexts{"step 1 of 3: trusting both CAs",
                                "step 2 of 3: switching to certificates from the new CA",
                                "step 3 of 3: removing the old CA"};

class Replacement {
 public:
  Replacement(const Connection& connection, const ReplaceOptions& options, Duration timeout)
      : connection_(connection),
        options_(options),
        timeout_(timeout),
        next_(below(options.directory, "next")) {}

  int run() {
    std::optional<contract::AuthorityChange> change = ask(to(contract::kGetAuthorityChange)).change;
    read_next(change && change->step != AuthorityStep::kDone);
    if (!change ||
        change->authorities != tls::with_authorities(request_.authorities, request_.node_authority))
      change = take(AuthorityStep::kTrust);
    while (change->step != AuthorityStep::kDone) {
      print_error(kStepTexts.at(std::to_underlying(change->step)));
      wait_for_all();
      or_stop(uv::follow_as_client(own_authorities(), *change));
      if (change->step == AuthorityStep::kTrust && !are_clients_ready(*change)) return kError;
      change = take(static_cast<AuthorityStep>(std::to_underlying(change->step) + 1));
    }
    or_stop(uv::follow_as_client(own_authorities(), *change));
    report(install_next(), connection_.printer);
    print_error(
        "the CA has been replaced. Clients can now remove the old one; renew your recovery kit and any "
        "unused invitations");
    return kOk;
  }

 private:
  // Uses a new client for each request, because the file of trusted CAs changes between the steps.
  template <typename Body>
  [[nodiscard]] AuthorityProgress ask(const Request<AuthorityProgress, Body>& request) const {
    Cluster cluster(connection_);
    or_stop(Result<>(cluster.usable()), "", kUsage);
    return call(cluster, request).result;
  }

  [[nodiscard]] std::string own_authorities() const { return Cluster(connection_).ca(); }

  void read_next(bool is_in_progress) {
    if (!is_there(below(next_, kCertificateFile))) {
      if (is_in_progress)
        throw Stop{kConflict,
                   "a CA replacement is in progress, but '" + next_ +
                       "' doesn't exist; run this command with the directory that it was started with"};
      or_stop(make_directory(options_.directory));
      (void)provide_authority(next_, "--dir");
      or_stop(remove_file(below(next_, kSecretFile)));
      print_error("created a new CA in '" + next_ + "'");
    }
    request_.authorities = or_stop(read_text(below(next_, kCertificateFile)));
    request_.node_authority =
        or_stop(read_text(below(next_, kNodeAuthorityFile))
                    .suffixed("; it must contain the certificate and key of a CA that signs for the nodes"));
    request_.revocations = uv::pem_in(below(next_, kListFile));
    const std::string old = uv::pem_in(below(options_.directory, kCertificateFile));
    request_.retired = tls::with_authorities(old.empty() ? uv::pem_in(own_authorities()) : old);
    request_.force = options_.force;
  }

  contract::AuthorityChange take(AuthorityStep step) {
    request_.step = step;
    return ask(to(contract::kTakeAuthorityStep).with(request_).repeatable())
        .change.value_or(contract::AuthorityChange{});
  }

  // Waits until all machines have applied the current step. Even with --force, it skips machines only after
  // the timeout.
  void wait_for_all() const {
    const auto end = std::chrono::steady_clock::now() + timeout_;
    AuthorityProgress progress = ask(to(contract::kGetAuthorityChange));
    while (!progress.waiting.empty() && std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(kAuthorityPollInterval);
      progress = ask(to(contract::kGetAuthorityChange));
    }
    if (progress.waiting.empty()) return;
    std::string names;
    for (const contract::AuthorityLaggard& machine : progress.waiting)
      names += "\n  " + shown(machine.name) + (machine.problem.empty() ? "" : ": " + shown(machine.problem));
    if (progress.waiting_count > progress.waiting.size())
      names += "\n  and " + std::to_string(progress.waiting_count - progress.waiting.size()) + " more";
    const bool may_skip = !progress.waiting.front().required;
    if (options_.force && may_skip) return print_warning("these machines must join again:" + names);
    throw Stop{kError,
               "this step is still waiting for:" + names + "\nFix this, then repeat the command to continue" +
                   (may_skip ? ". With --force it continues without them, and they must join again" : "")};
  }

  [[nodiscard]] bool are_clients_ready(const contract::AuthorityChange& change) const {
    const std::string both = below(next_, "both.crt");
    or_stop(write_file(both, tls::with_authorities(change.retired, change.authorities), kPublic,
                       IfThere::kReplace));
    print_error("before you continue, install '" + both +
                "' on all other clients that use the cluster's ca.crt");
    return may_go_on(connection_, "switch to the new CA, which locks out clients that don't trust it");
  }

  // Copies the new CA into the CA directory, and keeps the old files in previous/. next/ is deleted last, so
  // an interrupted call can be repeated.
  [[nodiscard]] Rows install_next() const {
    const std::string previous = below(options_.directory, "previous");
    or_stop(make_directory(previous));
    Rows installed;
    for (const char* name : {kKeyFile, kNodeAuthorityFile, kListFile, kCertificateFile}) {
      const std::string path = below(options_.directory, name);
      const std::string old = uv::pem_in(path);
      const std::string fresh = uv::pem_in(below(next_, name));
      if (!old.empty() && old != fresh)
        or_stop(write_file(below(previous, name), old, kPrivate, IfThere::kReplace));
      const bool is_secret =
          std::string_view(name) == kKeyFile || std::string_view(name) == kNodeAuthorityFile;
      or_stop(fresh.empty() ? remove_file(path)
                            : write_file(path, fresh, is_secret ? kPrivate : kPublic, IfThere::kReplace));
      if (!fresh.empty()) installed.emplace_back(path, "from the new CA");
    }
    for (const char* name : {kCertificateFile, kKeyFile, kNodeAuthorityFile, kListFile, "both.crt"})
      or_stop(remove_file(below(next_, name)));
    std::error_code ignored;
    std::filesystem::remove(next_, ignored);
    return installed;
  }

  const Connection& connection_;
  const ReplaceOptions& options_;
  Duration timeout_;
  std::string next_;
  contract::AuthorityStepRequest request_;
};

}  // namespace

int replace_authority(const Connection& connection, const ReplaceOptions& options) {
  return Replacement(connection, options, duration_of("--wait", options.wait, Duration{})).run();
}

}  // namespace patronus::ctl
