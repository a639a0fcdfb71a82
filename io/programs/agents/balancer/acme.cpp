#include "io/programs/agents/balancer/acme.h"

#include <openssl/pem.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "io/base/text.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/protocols/tls/asn1.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::ctl::balancer {
namespace {

// The account may be new, and every load balancer needs its thumbprint before the authority asks.
constexpr std::chrono::seconds kThumbprintSpread{3};
constexpr std::chrono::minutes kLegoPatience{5};
constexpr std::chrono::seconds kLockAgainAfter{2};  // a refusal, or an order that has ended

bool is_visible(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

// lego 4.9 doesn't read PKCS #8.
std::string traditional_key(const std::string& pem) {
  const tls::PrivateKey key = or_stop(tls::parse_private_key(pem), "the account's key ");
  const tls::BioHandle out(BIO_new(BIO_s_mem()));
  if (!out ||
      PEM_write_bio_PrivateKey_traditional(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    throw Stop{kError, "the account's key can't be converted: " + tls::take_openssl_error()};
  return std::string(tls::bio_contents(out.get()));
}

}  // namespace

Result<LegoRun> lego_run(const contract::AcmeTask& task, const std::string& program,
                         const std::string& directory) {
  constexpr std::string_view kScheme = "https://";
  std::string server = task.directory.starts_with(kScheme) ? task.directory.substr(kScheme.size()) : "";
  server = server.substr(0, server.find_first_of("/?#"));
  if (server.empty() || server.starts_with('.') || server.find('@') != std::string::npos ||
      !is_visible(task.directory))
    return Error::invalid("the directory's URL must begin with https:// and a host");
  if (task.email.find('@') == std::string::npos || task.email.find('/') != std::string::npos ||
      !is_visible(task.email))
    return Error::invalid(
        "lego can't use this e-mail address; choose one of ASCII characters without a slash");
  const auto is_host = [](const std::string& name) { return tls::is_dns_name(name) && name.front() != '*'; };
  if (task.names.empty() || !std::ranges::all_of(task.names, is_host))
    return Error::invalid("ACME needs host names, without wildcards and addresses");
  std::ranges::replace(server, ':', '_');
  LegoRun run{{},
              directory + "/accounts/" + server + "/" + task.email + "/keys/" + task.email + ".key",
              directory + "/ca.crt",
              directory + "/certificates/" + ascii_lower(task.names.front())};
  if (!task.ca.empty()) run.command = {"env", "LEGO_CA_CERTIFICATES=" + run.ca_file};
  // Nobody reads the answers that lego puts into the web root.
  run.command.insert(run.command.end(),
                     {program, "--accept-tos", "--path=" + directory, "--server=" + task.directory,
                      "--email=" + task.email, "--http", "--http.webroot=" + directory});
  for (const std::string& name : task.names) run.command.push_back("--domains=" + ascii_lower(name));
  run.command.emplace_back("run");
  return run;
}

std::string cause_in(const std::string& output) {
  constexpr std::string_view kDate = "2000/01/01 00:00:00 ";
  std::string cause;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    const bool begins_entry = line.size() > kDate.size() && line[4] == '/' && line[kDate.size() - 4] == ':';
    if (begins_entry) cause.clear();
    const std::string_view rest = trimmed(std::string_view(line).substr(begins_entry ? kDate.size() : 0));
    if (!rest.empty()) cause.append(cause.empty() ? "" : " ").append(rest);
  }
  return tls::printable(cause).substr(0, limits::kAcmeErrorBytesMax);
}

void AcmeOrder::advance(const Enrolment& self, const Nodes& nodes, bool is_due) {
  if (!task_ && !is_due) return;
  if (!task_ && find_program("lego").empty())
    throw Stop{kError, "it can't obtain a certificate by ACME; run apt-get install lego"};
  if (!result_ && Clock::now() >= next_lock_at_ && !lock(self, nodes)) return forget();
  if (!task_) return;
  try {
    if (!result_ && !lego_ && Clock::now() >= begun_at_ + kThumbprintSpread) start_lego();
    if (!result_ && lego_) look_at_lego();
  } catch (const Stop& stop) {
    lego_.reset();
    print_warning("ACME has failed: " + stop.message);
    result_ = contract::AcmeResult{.order = task_->order, .error = stop.message};
  }
  if (result_) hand_in(self, nodes);
}

// Takes or extends the lock. Returns false if the cluster refuses. While it can't answer, an order goes on.
bool AcmeOrder::lock(const Enrolment& self, const Nodes& nodes) {
  const Answer<contract::AcmeTask> answer(nodes.ask(signed_by(self, to(contract::kLockAcme))));
  next_lock_at_ = Clock::now() + kLockAgainAfter;
  if (answer.status != 200) return answer.status != 409;
  if (!task_ || task_->order != answer->order) {
    forget();
    task_ = *answer;
    begun_at_ = Clock::now();
  }
  next_lock_at_ = Clock::now() + std::chrono::seconds(std::clamp<uint64_t>(answer->lock_seconds / 3, 1, 60));
  return true;
}

void AcmeOrder::start_lego() {
  if (!task_) return;
  run_ = or_stop(lego_run(*task_, find_program("lego"), scratch_.emplace().path()));
  std::error_code ignored;  // writing the key then fails
  std::filesystem::create_directories(std::filesystem::path(run_.account_key_file).parent_path(), ignored);
  or_stop(
      write_file(run_.account_key_file, traditional_key(task_->account_key), kPrivate, IfThere::kReplace));
  if (!task_->ca.empty()) or_stop(write_file(run_.ca_file, task_->ca, kPrivate, IfThere::kReplace));
  print_error("asks " + task_->directory + " for a certificate");
  lego_.emplace(or_stop(Child::start(run_.command)));
}

void AcmeOrder::look_at_lego() {
  if (!task_ || !lego_) return;
  const std::optional<int> code = lego_->poll();
  if (!code && Clock::now() < begun_at_ + kLegoPatience) return;
  if (!code) throw Stop{kError, "lego did not end in time: " + cause_in(lego_->output())};
  if (*code != 0) throw Stop{kError, "lego: " + cause_in(lego_->output())};
  result_ = contract::AcmeResult{.order = task_->order,
                                 .chain = content_of(read_small_file(run_.result_files + ".crt")),
                                 .key = content_of(read_small_file(run_.result_files + ".key"))};
}

// Authorities limit the number of certificates, so a result is kept until the cluster can take it.
void AcmeOrder::hand_in(const Enrolment& self, const Nodes& nodes) {
  if (!result_) return;
  const HttpReply reply = nodes.ask(signed_by(self, to(contract::kFinishAcme).with(*result_)));
  if (reply.status != 0 && reply.status != 429 && reply.status < 500) forget();
  if (!is_success(reply)) throw Stop{kError, "the result of ACME isn't stored: " + failure_of(reply)};
}

void AcmeOrder::forget() {
  lego_.reset();
  scratch_.reset();
  task_.reset();
  result_.reset();
  next_lock_at_ = Clock::now() + kLockAgainAfter;
}

}  // namespace patronus::ctl::balancer
