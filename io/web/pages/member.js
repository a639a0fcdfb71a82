// The only page that a user with the role member sees.
import { h } from "./view.js";
import { session } from "./api.js";
import { change_password } from "./access.js";
import { button, card, facts, title } from "./ui.js";

/** @returns {boolean} */
export const is_member = () => session.user?.role === "member";

export const member = {
  title: () => "Your account",
  needs: () => [],
  view: () => [
    title("Your account", button("Change password", change_password, { role: "member" })),
    card(
      "This account is for applications",
      h(
        "div",
        { class: "body" },
        h("p", {}, "You are logged in. Open your application to continue. The dashboard is for those who run the cluster."),
        facts([
          ["Name", session.user.name],
          ["Email address", session.user.email],
          ["Groups", session.user.groups?.join(", ") || "none"],
        ]),
      ),
    ),
  ],
};
