// A program's token, as the Access page and an application's page show and revoke it.
import { h } from "./view.js";
import { contact, write } from "./api.js";
import { ask } from "./dialog.js";
import { expire } from "./poll.js";
import { ago, duration, state, time_of } from "./ui.js";

/** @typedef {{id: string, name: string, expires_at?: ?string, last_used_at?: ?string}} Token */

const SOON_MS = 7 * 86_400_000;

/** @param {Partial<Token>} token */
export function expiry({ expires_at: time }) {
  if (!time) return "never";
  const left = Date.parse(time) - Date.now() - contact.ahead_ms;
  if (left <= 0) return state("critical", "expired", time_of(time));
  if (left < SOON_MS) return state("warning", `in ${duration(left)}`, time_of(time));
  return h("time", { datetime: time, title: time_of(time) }, time.slice(0, 10));
}

/** @param {Partial<Token>} token */
export const last_use = token => ago(token.last_used_at);

/** @param {Partial<Token>} token */
export const revoke = token =>
  ask({
    title: `Revoke ${token.name}`,
    danger: true,
    label: "Revoke token",
    confirm: token.name,
    text: "Clients that use this token will lose access immediately.",
    command: `patronusctl token revoke ${token.id}`,
    run: async () => {
      await write("DELETE", `tokens/${token.id}`, undefined, { keyed: false });
      expire("tokens", "application", "reach");
    },
  });
