// Why a path is good or bad. The nodes say it for a pair of sites. These functions serve lists, and nodes of older releases.
import { h } from "./view.js";
import { LIMITS, figure, line_name, site_of } from "./network.js";
import { facts } from "./ui.js";

/**
 * @typedef {import("./network.js").Policy} Policy
 * @typedef {import("./network.js").Path} Path
 */

/** Which line at the path's ends is down, in words; null if both answer. @param {Path} path */
export function dead_line(path) {
  for (const [id, address] of [[path.source_site, path.source_endpoint], [path.destination_site, path.destination_endpoint]]) {
    const site = site_of(id);
    if (site?.endpoints.some(one => one.address === address && one.reachable === false))
      return `the ${line_name(id, address)} line of ${site.name} is down`;
  }
  return null;
}

/** Why this policy can't use a measured path; empty if it can. @type {(policy: Policy, path: Path) => string} */
export function fault_of(policy, path) {
  if (path.status === "down") return dead_line(path) ?? "down";
  return LIMITS.filter(({ limit, member }) => policy[limit] != null && path[member] > policy[limit])
    .map(({ limit, member, what, unit }) => `${what} ${figure(path[member], unit)}, limit ${policy[limit]} ${unit}`)
    .join("; ");
}

// The figures are those of io/services/sdwan/probes/score.h and judgement.h.
const TERMS = [
  [
    "Score",
    "How good a phone call over the path would be, from 0 to 100, by the E-model of ITU-T G.107. It falls with the round trip, the jitter " +
      "and the packet loss of the last 60 probes. A round trip of 100 ms costs 1 point, 1 % loss costs 4, and 5 % loss costs 18.",
  ],
  [
    "Degraded",
    "The path answers, but three times in a row its score was below 50, or a value was above a limit of one of its policies. So a path with " +
      "a score of 94 can be degraded by a strict limit, beside one with 91 that is up. It is up again after eight results with a score of " +
      "60 or more and all values a tenth below the limits.",
  ],
  ["Down", "Eight probes in a row got no answer."],
];

export const definitions = () =>
  h("details", { class: "terms", key: "terms" }, h("summary", {}, "What score, degraded and down mean"), facts(TERMS));
