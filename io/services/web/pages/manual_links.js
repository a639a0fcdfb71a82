// Links into the manual, which the nodes serve too. A path is a page of deploy/docs without ".md", optionally with "#" and a heading.
import { h } from "./view.js";

/** @type {(path: string) => string} */
export const manual_address = path => `#/manual/${path.replace("#", "?at=")}`;

/** `about` tells links with the same text apart for screen readers. @type {(path: string, text: string, about?: string) => unknown} */
export const manual_link = (path, text, about) => h("a", { href: manual_address(path), "aria-label": about && `${text}: ${about}` }, text);

/** The first row that matches a finding's code applies. @type {[RegExp, string][]} */
const FINDINGS = [
  [/^(silent|unreachable|no_spare|degraded)$/, "reference/runbooks#a-node-is-down"],
  [/^restarts$/, "reference/runbooks#a-node-keeps-crashing"],
  [/^(listener_failed|peers_unresolved|authority_stalled|certificate_revoked|\w+_rejected|(checkpoint|snapshot|history)_failing)$/,
    "reference/runbooks#a-node-reports-an-error"],
  [/^no_quorum$/, "reference/runbooks#writes-are-unavailable"],
  [/^(not_ready|impaired|clock|no_vote)$/, "reference/runbooks#a-node-is-not-ready"],
  [/^(no_cluster|expected)$/, "reference/runbooks#a-node-doesnt-join"],
  [/^several_clusters$/, "reference/runbooks#two-leaders"],
  [/^(other_disk|log_contradicted)$/, "reference/runbooks#a-disk-was-restored-from-an-old-copy"],
  [/^state_/, "reference/runbooks#states-differ"],
  [/^(slow_writes|slow_disk|leader_timeouts)$/, "reference/runbooks#it-is-slow"],
  [/^old_token$/, "reference/runbooks#an-application-gets-errors"],
  [/^(quota|writes_refused)/, "reference/runbooks#the-quota-is-full"],
  [/^memory_/, "reference/runbooks#a-node-is-short-of-memory"],
  [/^disks?_/, "reference/runbooks#a-disk-is-full"],
  [/drain/, "reference/operating#drain"],
  [/^same_id$/, "reference/operating#cloned-machines"],
  [/_voters?$/, "guides/add-or-remove-a-node"],
  [/^(link_|slow_|report_missing)/, "reference/network-checks#links-between-nodes"],
  [/^(acme_|shared_certificate_)/, "reference/load-balancer#certificate"],
  [/balancer|^virtual_address_|^vrrp_/, "reference/load-balancer"],
  [/^(certificate_|revocations_)/, "reference/security#renew-a-certificate"],
  [/secret/, "reference/security#replace-the-cluster-secret"],
  [/^token_unconfirmed$/, "reference/accounts#when-a-tokens-creator-leaves"],
  [/^(rule_wider|group_missing|proxy_outdated)$/, "reference/application-login"],
  [/^scripts_/, "reference/security#lua-scripts"],
  [/^traffic_unencrypted$/, "reference/site-tunnels#wireguard"],
  [/^keys_exposed$/, "reference/security#who-can-read-applications-keys"],
  [/backup|archive/, "reference/backups"],
  [/^kit_/, "reference/recovery"],
  [/^export_/, "reference/postgresql"],
  [/^notification/, "reference/notifications"],
  [/^(namespace|application)_/, "reference/namespaces#quota"],
  [/zone/, "reference/zones"],
  [/^failover_/, "reference/failover"],
  [/^replica/, "reference/replicas"],
  [/version|upgrade|canary/, "reference/upgrades"],
  [/^(setting_|reload_|restart_)/, "reference/configuration"],
  [/^(site|line|policy|agent|route|probes|cost)_/, "reference/sites#alarms"],
];

/** The fallback lists all other findings. @type {(code: string) => unknown} */
export const finding_link = code =>
  manual_link(FINDINGS.find(([codes]) => codes.test(code))?.[1] ?? "reference/monitoring#alerts", "Learn more", code.replaceAll("_", " "));
