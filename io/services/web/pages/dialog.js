// The one dialog for forms and for actions that need care. An action shows its effect, the equivalent command and, if
// it destroys data, asks for a name; afterwards its measured result.
import { h, visible } from "./view.js";
import { app, notify, update } from "./state.js";
import { explain, session } from "./api.js";
import { command, icon, isolated } from "./ui.js";

// {title, text, effects: [[what, before, after]], fields, command, confirm: the name to type, label, danger, check(),
// run(values)}. check() asks the cluster whether it would refuse. run() returns what to show, or nothing to close.
// why_not() says why the form can't be sent yet. A field may draw and read itself: {name, view(problem), read(form)}.
export function ask(options) {
  app.dialog = { fields: [], ...options, phase: "ask", opener: document.activeElement };
  const dialog = app.dialog;
  if (dialog.check) {
    dialog.check().catch(problem => {
      dialog.refusal = problem;
      update();
    });
  }
  update();
}

function close() {
  const opener = app.dialog?.opener;
  app.dialog = null;
  update();
  if (opener?.isConnected) opener.focus();
}

function values_of(form, fields) {
  const values = {};
  for (const { name, type, view, read } of fields) {
    const input = form.elements[name];
    if (view) values[name] = read?.(form);
    else if (type === "checkbox") values[name] = input.checked;
    else if (type === "number") values[name] = input.value === "" ? null : Number(input.value);
    else values[name] = input.value;
  }
  return values;
}

async function submit(event) {
  event.preventDefault();
  const dialog = app.dialog;
  if (dialog.phase === "done") return close();
  if (dialog.phase === "busy" || dialog.why_not?.()) return;
  const form = event.target;
  if (dialog.confirm && visible(form.elements.confirm.value) !== visible(dialog.confirm)) {
    dialog.problem = { status: 422, message: `type ${visible(dialog.confirm)} to confirm`, errors: [] };
    return update();
  }
  Object.assign(dialog, { phase: "busy", problem: null });
  const user = session.user?.id;
  update();
  try {
    const result = await dialog.run(values_of(form, dialog.fields), text => {
      dialog.progress = text;
      update();
    });
    if (!result) return app.dialog === dialog && close();
    Object.assign(dialog, { phase: "done", result });
    // It may have been closed meanwhile. The result, such as a token, is shown only once.
    while (app.dialog && app.dialog !== dialog) await new Promise(resolve => setTimeout(resolve, 200));
    if (session.user?.id === user) app.dialog = dialog;
  } catch (problem) {
    if (!problem.code && problem.status === undefined) console.error(problem);
    if (app.dialog !== dialog) notify("critical", `${dialog.title}: ${explain(problem, true)}`, 0);
    Object.assign(dialog, { phase: "ask", problem });
  }
  update();
}

export function field({ name, label, type = "text", hint, options, value, required, view, ...more }, problem) {
  if (view) return view(problem);
  const fault = problem?.errors?.find(error => error.field.split("[")[0] === name);
  const shared = { name, id: `field-${name}`, required, "aria-invalid": fault ? "true" : null, ...more };
  if (type === "checkbox")
    return h("label", { class: "check", key: name }, h("input", { ...shared, type, checked: value === true }), label);
  const input = options
    ? h(
        "select",
        { ...shared, value: value ?? "" },
        options.map(([id, text]) => h("option", { value: id }, text)),
      )
    : type === "textarea"
      ? h("textarea", { ...shared, value: value ?? "" })
      : h("input", { ...shared, type, value: value ?? "", step: type === "number" ? "any" : more.step });
  return h("label", { key: name }, label, input, hint && h("small", {}, hint));
}

const effects = rows =>
  h(
    "table",
    {},
    h("thead", {}, h("tr", {}, h("td", {}), h("th", {}, "Before"), h("th", {}, "After"))),
    h(
      "tbody",
      {},
      rows.map(([what, before, after]) =>
        h("tr", { key: what }, h("td", { class: "soft" }, what), h("td", {}, before), h("td", {}, h("b", {}, after))),
      ),
    ),
  );

export function dialog_view() {
  const dialog = app.dialog;
  if (!dialog) return null;
  const is_done = dialog.phase === "done";
  const problem = dialog.problem ?? dialog.refusal;
  return h(
    "dialog",
    {
      key: "dialog",
      "aria-labelledby": "dialog-title",
      mounted: node => node.showModal(),
      onclose: () => {
        if (app.dialog === dialog) close();
      },
    },
    h(
      "form",
      { onsubmit: submit },
      h("h1", { id: "dialog-title" }, isolated(dialog.title)),
      is_done
        ? h("div", { class: "stack", key: "result", role: "status" }, dialog.result)
        : [
            dialog.text && h("p", { key: "text" }, dialog.text),
            dialog.effects && effects(dialog.effects),
            dialog.fields.map(one => field(one, dialog.problem)),
            dialog.command &&
              h(
                "div",
                { class: "stack", key: "command" },
                h("p", { class: "soft small" }, dialog.is_example ? "Example for the command line:" : "Equivalent command:"),
                command(dialog.command),
              ),
            dialog.confirm &&
              !dialog.refusal &&
              h(
                "label",
                { key: "confirm" },
                h("span", {}, "Type ", h("bdi", {}, dialog.confirm), " to confirm"),
                h("input", { name: "confirm", autocomplete: "off", required: true }),
              ),
            problem &&
              h(
                "div",
                { class: "note critical", role: "alert", key: "problem" },
                icon("critical"),
                h("span", {}, isolated(explain(problem, !dialog.refusal))),
              ),
            dialog.phase === "busy" &&
              h(
                "p",
                { class: "soft", role: "status", key: "progress" },
                `${dialog.progress ?? "Working…"} Closing this dialog won't cancel the operation.`,
              ),
          ],
      h(
        "div",
        { class: "buttons", key: "buttons" },
        is_done
          ? h("button", { class: "main", key: "close" }, "Close")
          : [
              dialog.why_not && h("span", { class: "soft small grow", key: "why" }, dialog.why_not()),
              h(
                "button",
                { type: "button", onclick: close, key: "cancel" },
                dialog.run && dialog.phase !== "busy" ? "Cancel" : "Close",
              ),
              dialog.run &&
                !dialog.refusal &&
                h(
                  "button",
                  {
                    key: "do",
                    class: dialog.danger ? "danger" : "main",
                    "aria-disabled": dialog.phase === "busy" || dialog.why_not?.() ? "true" : null,
                  },
                  dialog.label,
                ),
            ],
      ),
    ),
  );
}
