// Why a path is good or bad. The API gives the reason only for a single pair of sites, so lists compute it here.
import { h } from "./view.js";
import { LIMITS, figure, line_name, site_of } from "./network.js";
import { facts } from "./ui.js";

/** Describes which of the path's two uplinks is down; null if neither is. @param {Api.Path} path */
export function dead_line(path) {
  for (const [id, address] of [[path.source_site, path.source_endpoint], [path.destination_site, path.destination_endpoint]]) {
    const site = site_of(id);
    if (site?.endpoints.some(endpoint => endpoint.address === address && endpoint.reachable === false))
      return `the ${line_name(id, address)} uplink at ${site.name} is down`;
  }
  return null;
}

/** Why this policy can't use a measured path; empty if it can. @type {(policy: Api.Policy, path: Api.Path) => string} */
export function fault_of(policy, path) {
  if (path.status === "down") return dead_line(path) ?? "down";
  return LIMITS.filter(({ limit, member }) => policy[limit] != null && Number(path[member]) > policy[limit])
    .map(({ limit, member, what, unit }) => `${what} ${figure(path[member], unit)}, limit ${policy[limit]} ${unit}`)
    .join("; ");
}

// The numbers are those of io/services/sdwan/probes/score.h and judgement.h.
const TERMS = [
  [
    "Score",
    "Estimated voice call quality from 0 to 100, based on the ITU-T G.107 E-model. It is calculated from the round-trip latency, jitter " +
      "and packet loss of the last 60 probes. A latency of 100 ms costs 1 point, 1 % loss costs 4 points, and 5 % loss costs 18 points.",
  ],
  [
    "Degraded",
    "The path responds, but in three consecutive measurements it scored below 50 or exceeded a policy limit. With a strict limit, a path " +
      "that scores 94 can therefore be degraded while another that scores 91 is up. A path recovers after eight measurements with a score of " +
      "60 or more and all values at least 10 % below the limits.",
  ],
  ["Down", "Eight consecutive probes received no response."],
];

export const definitions = () =>
  h("details", { class: "terms", key: "terms" }, h("summary", {}, "About scores and path states"), facts(TERMS));
