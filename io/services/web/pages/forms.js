// What the forms of several pages share.
import { app, update } from "./state.js";
import { Problem } from "./api.js";
import { ask, field } from "./dialog.js";

/** @typedef {Record<string, any>} Values */

// Like ask(), but updates the equivalent command while the user types, so that it can be copied and run.
/** @type {(options: Values & { fields: any[], command: (values: Values) => string | null }) => void} */
export function ask_live(options) {
  const fields = options.fields.filter(Boolean);
  const values = Object.fromEntries(fields.map(({ name, value }) => [name, value ?? ""]));
  const oninput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    values[target.name] = target.type === "checkbox" ? target.checked : target.value;
    app.dialog.command = options.command(values);
    update();
  };
  ask({ ...options, fields: fields.map(definition => ({ ...definition, oninput })), command: options.command(values) });
}

// A field outside of a dialog.
/** @type {(options: any, problem?: ?RequestError) => object} */
export const input = field;

/** @type {(field: string, reason: string) => Problem} */
export const invalid = (field, reason) => new Problem(422, { errors: [{ field, reason }] });

/** Throws an error that lists what the form would destroy. Submitting the same values again confirms it. @param {string[]} losses */
export function confirm_losses(losses) {
  const { dialog } = app;
  if (losses.length === 0 || dialog.confirmed === dialog.command) return;
  dialog.confirmed = dialog.command;
  throw new Problem(409, { detail: `this will ${losses.join(", and ")}. Click ${dialog.label} again to confirm` });
}
