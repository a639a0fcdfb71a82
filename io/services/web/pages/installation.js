// The commands that differ between installations. How patronusctl is run (PATRONUS_CTL_COMMAND) tells which one this is.
import { h } from "./view.js";
import { app } from "./state.js";
import { contact, session } from "./api.js";
import { as_installed, command, quoted } from "./ui.js";

/** @type {() => Api.ClusterStatus | undefined} */
const status = () => app.data.status?.value;
/** @type {() => string} */
const program = () => status()?.ctl_command ?? "";
const SIGNS = { local: /^build\//, compose: /^docker compose /, kubernetes: /^kubectl / };
// patronusd --dev names its node "dev".
const kind = () => Object.entries(SIGNS).find(([, sign]) => sign.test(program()))?.[0] ?? (contact.node === "dev" ? "dev" : "");

// Returns the choice for this kind of installation. `usual` is for the Debian package, and is the default.
/** @type {<T>(choices: { usual: T, local?: T, compose?: T, kubernetes?: T, dev?: T }) => T} */
export const installed = choices => /** @type {any} */ (choices)[kind()] ?? choices.usual;

const kubectl = () => program().split(" exec ")[0];
// A node that was added to Compose isn't a service of compose.yml, so its container is named instead.
/** @type {(id: string) => string} */
const container = id => id.replace(/^dashboard/, "patronus-dashboard-");

// Kubernetes starts pods by itself, so there the command shows why a pod doesn't start.
/** @type {(ids: string[]) => string} */
export const start_command = ids =>
  installed({
    usual: `systemctl start patronusd  # on ${ids.join(" or ")}`,
    local: "make start",
    compose: `docker start ${ids.map(container).join(" ")}`,
    kubernetes: `${kubectl()} describe pod ${ids.join(" ")}`,
  });

/** @type {(id: string) => string} */
export const log_command = id =>
  installed({
    usual: "journalctl -u patronusd -n 50",
    local: `tail -n 50 .run/${id}/log`,
    compose: `docker logs --tail 50 ${container(id)}`,
    kubernetes: `${kubectl()} logs --tail 50 ${id}`,
  });

export const setup_token_command = () =>
  installed({
    usual: "journalctl -u patronusd | grep setup_token",
    local: "cat .run/setup-token",
    compose: "docker compose logs | grep setup_token",
    kubernetes: `${kubectl()} logs -l app.kubernetes.io/name=patronus --tail -1 | grep setup_token`,
  });

export const where_to_run = () =>
  installed({
    usual: "on one of the nodes",
    local: "in the source tree",
    compose: "in deploy/compose",
    kubernetes: "with kubectl",
  });

// A container doesn't have the user's files. They go through standard input or output, which a terminal would change.
// With "<", patronusctl can't prompt for confirmation, so a restore only prints its plan and how to apply it.
/** @type {(verb: string, direction: "<" | ">", file: string) => string} */
export function file_command(verb, direction, file) {
  const piped = program().replace(" exec -it ", " exec -i ").replace("compose exec ", "compose exec -T ");
  return piped === program() ? `patronusctl ${verb} ${file}` : `${piped} ${verb} - ${direction} ${file}`;
}

// Adapts the patronusctl commands in a finding's text to this installation. Some commands need the CA's directory
// or a machine of their own, and stay as they are: their sentences say where they run.
/** @type {(text: string) => string} */
export const completed = text =>
  text.replace(/patronusctl (?!setup|balancer (?:setup|renew|certificate set)|backup run)(tls \w+|node recover)?/g, (all, verb) => {
    if (verb?.startsWith("tls")) return installed({ usual: `${all} --dir CA_DIRECTORY`, local: `build/${all} --dir .run/tls` });
    return as_installed(all) + (verb ? installed({ usual: "", local: " --cluster-secret-file .run/tls/cluster-secret" }) : "");
  });

// Until the full status has arrived, the installation is unknown.
export const login_help = () =>
  status()?.nodes &&
  installed({
    usual: [
      h("p", { class: "soft" }, `Run the commands shown in this dashboard ${where_to_run()}. Log in first:`),
      command(
        session.user?.provider || session.user?.factors?.length
          ? "patronusctl login"
          : `patronusctl login --email ${quoted(session.user?.email ?? "EMAIL")}`,
      ),
    ],
    dev: [h("p", { class: "soft" }, "On this machine, you can run the commands shown in this dashboard without logging in.")],
  });
