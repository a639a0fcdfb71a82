#include "core/node/peer_reports.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/limits.h"

namespace patronus {
namespace {

bool is_valid(const std::optional<Instant>& at, Instant now) {
  return at && now - *at < limits::kPeerReportsValid;
}

}  // namespace

PeerReports::Report& PeerReports::report_of(const NodeId& id, Instant now) {
  if (!reports_.contains(id) && reports_.size() >= limits::kPeerReportsMax) {
    reports_.erase(std::min_element(reports_.begin(), reports_.end(), [](const auto& a, const auto& b) {
      return a.second.last < b.second.last;
    }));
  }
  Report& report = reports_[id];
  report.last = now;
  return report;
}

void PeerReports::lists(const MemberName& by, MembersResponse list, Instant now, bool is_outdated) {
  Report& report = report_of(by.id, now);
  report.listed_at = now;
  report.is_outdated = is_outdated;
  listed_at_ = now;
  report.lists_itself = std::find(list.members.begin(), list.members.end(), by) != list.members.end();
  report.list = std::move(list);
}

void PeerReports::claims(const NodeId& by, Claim what, Instant now) {
  report_of(by, now).claimed_at.at(static_cast<size_t>(what)) = now;
}

PeerReports::Opinions PeerReports::on(const MemberName& who, std::optional<Index> later_than, Instant now,
                                      Instant confirmed_since) const {
  Opinions opinions;
  for (const auto& [by, report] : reports_) {
    if (by == who.id || !is_valid(report.listed_at, now)) continue;
    const std::vector<MemberName>& members = report.list.members;
    if (std::find(members.begin(), members.end(), who) != members.end()) {
      if (*report.listed_at >= confirmed_since) ++opinions.in_favour;
    } else if (!report.is_outdated && (!later_than || report.list.configuration_index > *later_than)) {
      ++opinions.against;
      opinions.denier = by;
    }
  }
  return opinions;
}

bool PeerReports::is_confirmed(const MemberName& who, Instant since) const {
  return std::any_of(reports_.begin(), reports_.end(), [&](const auto& one) {
    const std::vector<MemberName>& members = one.second.list.members;
    return one.first != who.id && one.second.listed_at && *one.second.listed_at >= since &&
           std::find(members.begin(), members.end(), who) != members.end();
  });
}

std::optional<Instant> PeerReports::claimed_at(const NodeId& by, Claim what) const {
  const auto at = reports_.find(by);
  return at == reports_.end() ? std::nullopt : at->second.claimed_at.at(static_cast<size_t>(what));
}

bool PeerReports::has_lists(Instant now) const { return is_valid(listed_at_, now); }

bool PeerReports::has_list_of(const NodeId& by, Instant now) const {
  const auto at = reports_.find(by);
  return at != reports_.end() && is_valid(at->second.listed_at, now);
}

bool PeerReports::has_list_of_member(const NodeId& but, Instant now) const {
  return std::any_of(reports_.begin(), reports_.end(), [&](const auto& one) {
    return one.first != but && is_valid(one.second.listed_at, now) && one.second.lists_itself &&
           !one.second.is_outdated;
  });
}

Instant PeerReports::refused_since(const NodeId& id, Instant now) {
  Report& report = report_of(id, now);
  if (!is_valid(report.refused_at, now)) report.refused_since = now;
  report.refused_at = now;
  return report.refused_since;
}

PeerReports::Names PeerReports::that_claim(Claim what, Instant now) const {
  Names names;
  for (const auto& [by, report] : reports_) {
    if (is_valid(report.claimed_at.at(static_cast<size_t>(what)), now)) names.insert(by);
  }
  return names;
}

bool PeerReports::agree(Claim what, size_t needed, const Names& known, Instant now) const {
  const Names all = that_claim(what, now);
  const auto of_known = static_cast<size_t>(
      std::count_if(all.begin(), all.end(), [&](const NodeId& by) { return known.contains(by); }));
  return of_known >= needed || all.size() >= std::max<size_t>(2, needed);
}

PeerReports::Names PeerReports::refused(Instant now) const {
  Names names;
  for (const auto& [id, report] : reports_) {
    if (is_valid(report.refused_at, now)) names.insert(id);
  }
  return names;
}

bool PeerReports::may_log(Subject subject, const NodeId& about, Instant now) {
  std::optional<Instant>& logged_at = report_of(about, now).logged_at.at(static_cast<size_t>(subject));
  if (logged_at && now - *logged_at < limits::kRefusedPeerInterval) return false;
  logged_at = now;
  return true;
}

}  // namespace patronus
