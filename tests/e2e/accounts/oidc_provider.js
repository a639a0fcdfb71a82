// npm's oidc-provider over HTTPS, with a proxy beside it: node oidc_provider.js MODULES PEM PORT PROXY_PORT DASHBOARD ALGORITHM.
// Each start has a new key. Whoever types a name from PEOPLE is logged in.
"use strict";
const [modules, pem, port, proxy_port, dashboard, algorithm] = process.argv.slice(2);
const { generateKeyPairSync, randomUUID } = require("crypto");
const { readFileSync } = require("fs");
const { text } = require("stream/consumers");

const PEOPLE = {
  ann: { email: "ann@corp.example", name: "Ann Åberg", groups: ["it", "shop team"] },
  bob: { email: "bob@corp.example", name: "Bob", groups: ["staff"] },
  guest: { email: "guest@other.example", name: "Guest", groups: ["guests"] },
  impostor: { email: process.env.TAKEN_ADDRESS, name: "Impostor", groups: ["it"] },
};

function new_key() {
  const { privateKey } =
    algorithm === "EdDSA"
      ? generateKeyPairSync("ed25519")
      : generateKeyPairSync(algorithm.startsWith("ES") ? "ec" : "rsa", { modulusLength: 2048, namedCurve: `P-${algorithm.slice(2)}` });
  return { ...privateKey.export({ format: "jwk" }), kid: randomUUID() };
}

const configuration = {
  clients: [{
    client_id: "patronus",
    client_secret: process.env.CLIENT_SECRET,
    redirect_uris: [`${dashboard}/api/v1/auth/sso/callback`],
    backchannel_logout_uri: `${dashboard}/api/v1/auth/sso/logout`,
    backchannel_logout_session_required: true,
    id_token_signed_response_alg: algorithm,
    userinfo_signed_response_alg: algorithm === "RS256" ? undefined : algorithm,
  }],
  enabledJWA: { idTokenSigningAlgValues: [algorithm], userinfoSigningAlgValues: [algorithm] },
  jwks: { keys: [new_key()] },
  claims: { email: ["email", "email_verified"], profile: ["name"], groups: ["groups"] },
  pkce: { required: () => true },
  features: {
    devInteractions: { enabled: false },
    jwtUserinfo: { enabled: true },
    backchannelLogout: { enabled: true },
    rpInitiatedLogout: {
      logoutSource: (context, form) => (context.body = `${form}<button form="op.logoutForm" name="logout" value="yes">Leave</button>`),
      postLogoutSuccessSource: context => (context.body = "You have left."),
    },
  },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email_verified: true, ...PEOPLE[sub] }) }),
  renderError: (context, error) => (context.body = error),
  // The dashboard is on loopback, where the library sends nothing by default.
  fetch: (url, options) => fetch(url, { ...options, dispatcher: undefined }),
};

async function interact(provider, request, response) {
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === "GET") {
    response.setHeader("Content-Type", "text/html");
    return response.end('<form method="post">Who are you? <input name="who"><button>Go</button></form>');
  }
  const accountId = new URLSearchParams(await text(request)).get("who");
  if (!PEOPLE[accountId]) return provider.interactionFinished(request, response, { error: "access_denied" });
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

import(`${modules}/oidc-provider/lib/index.js`).then(({ default: Provider }) => {
  const provider = new Provider(`https://127.0.0.1:${port}`, configuration);
  const serve = provider.callback();
  require("https")
    .createServer({ key: readFileSync(pem), cert: readFileSync(pem) }, (request, response) => {
      if (request.url.startsWith("/huge/")) return response.end(" ".repeat(1 << 20));
      if (request.url.startsWith("/silent/")) return console.log("silent");
      return request.url.startsWith("/interaction/") ? interact(provider, request, response) : serve(request, response);
    })
    .listen(port, "127.0.0.1", () => console.log("listening"));
});

// It leads only to the provider.
require("http").createServer().on("connect", (_, client) => {
  console.log("proxied");
  const server = require("net").connect(port, "127.0.0.1", () => client.write("HTTP/1.1 200 OK\r\n\r\n"));
  client.on("error", () => server.destroy()).pipe(server.on("error", () => client.destroy())).pipe(client);
}).listen(proxy_port, "127.0.0.1");
