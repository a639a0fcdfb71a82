// Takes a user back to another application, whose load balancer sent them here to log in. The address is
// #/return/CHALLENGE/URL.
import { h } from "./view.js";
import { app } from "./state.js";
import { explain, write } from "./api.js";
import { icon, title } from "./ui.js";

const RETRY_S = 3;
const NEVER_S = 1e9;

const parts = () => {
  const slash = app.id.indexOf("/");
  return { challenge: app.id.slice(0, slash), url: app.id.slice(slash + 1) };
};

// The application's host, for people. The nodes decide whether it is one.
export const destination = () => {
  try {
    return app.page === "return" ? new URL(parts().url).host : "";
  } catch {
    return "";
  }
};

async function go_back() {
  const { location: next } = await write("POST", "auth/login-codes", parts(), { keyed: false });
  location.replace(next);
  return next;
}

export const application = {
  title: () => "Log in",
  needs: () => {
    const problem = app.data.return?.problem;
    // A wrong address stays wrong; a cluster without a leader soon has one.
    const is_brief = problem && (problem.status === 0 || problem.status >= 500);
    return [{ name: "return", path: app.id, of: app.id, load: go_back, every: is_brief ? RETRY_S : NEVER_S }];
  },
  view: () => {
    const problem = app.data.return?.problem;
    return [
      title("Log in"),
      problem
        ? h(
            "div",
            { class: "note critical", role: "alert", key: "fault" },
            icon("critical"),
            h("span", {}, `Could not redirect you to ${destination() || "the application"}. ${explain(problem)}`),
          )
        : h("p", { key: "wait" }, `Redirecting to ${destination()}…`),
    ];
  },
};
