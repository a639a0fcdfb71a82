#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

// As in the alerts of deploy/prometheus/alerts.yml.
constexpr int64_t kExpiryDays = 21;
// Clients need time to get the next CA.
constexpr int64_t kAuthorityAdviceDays = 90;

std::string until(int64_t days) {
  return days == 0 ? "within a day" : "in " + plural(static_cast<uint64_t>(days), "day");
}

}  // namespace

bool signs_certificates(const contract::ClusterStatus* status) {
  return status != nullptr && status->signs_certificates;
}

Help renewal_of(const contract::ClusterStatus* status, const std::string& node, bool has_expired) {
  if (node.empty() || status == nullptr) {
    return {
        "if the certificate was created by `patronusctl tls issue`, run `patronusctl tls renew --node ID` in "
        "the CA directory. If it was created by `patronusctl setup`, renew it on the node's host while "
        "patronusd is running",
        "patronusctl node renew --now"};
  }
  if (!signs_certificates(status))
    return {
        "renew the certificate on the host with the CA directory. If the node uses copies of the files, "
        "replace them afterwards",
        "patronusctl tls renew --node " + node};
  // Clients can't connect to a node with an expired certificate, so the command must use another node.
  std::string other;
  for (const contract::NodeView& member : status->nodes) {
    const std::string& address = member.address;
    if (member.id != node && member.healthy && !address.empty()) other = address;
  }
  return {
      "renew the certificate on the host running node " + node,
      "patronusctl node renew --now" + (has_expired && !other.empty() ? " --endpoint https://" + other : "")};
}

std::optional<int64_t> certificate_days(const contract::NodeReport& report, int64_t now_s) {
  return days_until_first({report.certificate_ends.begin(), report.certificate_ends.end()}, now_s);
}

void look_at_certificates(const Examined& member, const contract::ClusterStatus* status, int64_t now_s,
                          std::vector<Finding>& findings) {
  const std::optional<int64_t> days = certificate_days(member.report, now_s);
  if (!days || *days > kExpiryDays) return;
  const bool has_expired = *days < 0;
  findings.push_back(finding_of(
      Severity::kWarning, has_expired ? "certificate_expired" : "certificate_expires", member.node,
      "a certificate for node " + member.node + (has_expired ? " has expired" : " expires " + until(*days)),
      renewal_of(status, member.node, has_expired)));
}

void look_at_authorities(const std::vector<Examined>& examined, std::vector<Finding>& findings) {
  const contract::AuthorityEnd* first = nullptr;
  for (const Examined& member : examined) {
    const std::optional<contract::AuthorityEnd>& end = member.report.authority;
    if (end && (first == nullptr || end->days < first->days)) first = &*end;
  }
  if (first == nullptr || first->days > kAuthorityAdviceDays) return;
  findings.push_back(finding_of(
      first->days > kExpiryDays ? Severity::kOk : Severity::kWarning, "authority_expires", "",
      "the CA '" + first->name + "'" + (first->days < 0 ? " has expired" : " expires " + until(first->days)) +
          ", which invalidates every certificate it has signed",
      {"replace the CA. On the host with the CA directory, run `patronusctl tls replace`"}));
}

// All nodes have copies of the same revocation list, so one finding covers them all.
void look_at_revocations(const std::vector<Examined>& examined, int64_t now_s,
                         std::vector<Finding>& findings) {
  std::string nodes;
  int64_t days = kExpiryDays;
  for (const Examined& member : examined) {
    const std::optional<int64_t>& end = member.report.revocations_end;
    const std::optional<int64_t> left =
        end ? days_until_first({static_cast<double>(*end)}, now_s) : std::nullopt;
    if (!left || *left > kExpiryDays) continue;
    nodes += (nodes.empty() ? "" : ", ") + member.node;
    days = std::min(days, *left);
  }
  if (nodes.empty()) return;
  findings.push_back(
      finding_of(Severity::kWarning, "revocations_expire", "",
                 "the certificate revocation list" + (days < 0 ? " has expired" : " expires " + until(days)) +
                     " on " + nodes + "; HAProxy rejects all nodes once its copy expires",
                 {"re-sign the list on the host with the CA directory. Then copy the new ca.crl to each node "
                  "that has a copy, and run `patronusctl balancer renew` on the HAProxy host",
                  "patronusctl tls crl"}));
}

std::optional<int64_t> days_until_first(const std::vector<double>& ends, int64_t now_s) {
  constexpr int64_t kDaySeconds = 86'400;
  std::optional<int64_t> days;
  for (const double end : ends) {
    if (!std::isfinite(end)) continue;
    const int64_t seconds = static_cast<int64_t>(end) - now_s;
    const int64_t left = seconds < 0 ? std::min<int64_t>(seconds / kDaySeconds, -1) : seconds / kDaySeconds;
    days = std::min(days.value_or(left), left);
  }
  return days;
}

}  // namespace patronus::findings
