// The only page for users with the role member, and for users who must first add a second factor.
import { h } from "./view.js";
import { read, session } from "./api.js";
import { change_password } from "./access.js";
import { factors_card, own_factors } from "./factors.js";
import { is_held } from "./menu.js";
import { own_tokens, personal_tokens_card } from "./personal_tokens.js";
import { button, card, facts, title } from "./ui.js";

const held = () => [
  title("Add a second factor"),
  h("p", { key: "why" }, "Your role requires a passkey or an authenticator app. Add one to continue."),
  factors_card(),
];

const account = () => [
  title("Your account", !session.user.provider && button("Change password", change_password, { role: "member" })),
  card(
    "Application access only",
    h(
      "div",
      { class: "body" },
      h("p", {}, "You are logged in. Open your application to continue. The dashboard is for cluster operators."),
      facts([
        ["Name", session.user.name],
        ["Email address", session.user.email],
        ["Username", session.user.username],
        ["Groups", session.user.groups?.join(", ") || "none"],
      ]),
    ),
  ),
  factors_card(),
  personal_tokens_card(),
];

// Reloads the user: second_factor_roles may change, or the user may add a factor in another tab.
async function ask_again() {
  const { user } = await read("auth/me");
  if (session.user?.id === user.id) session.user = user;
}

export const member = {
  title: () => "Your account",
  needs: () => [...own_factors(), ...(session.user?.lacks_factor ? [{ name: "me", load: ask_again, every: 3 }] : own_tokens())],
  view: () => (is_held() ? held() : account()),
};
