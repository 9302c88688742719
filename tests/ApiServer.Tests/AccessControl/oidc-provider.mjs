// Runs npm's oidc-provider on a free loopback port, and prints its issuer. Any login and password are accepted.
// Usage: node oidc-provider.mjs PEM-FILE-WITH-CERTIFICATE-AND-KEY
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import Provider from "../../../src/Features/Dashboard/Web/node_modules/oidc-provider/lib/index.js";

const pem = readFileSync(process.argv[2]);
const server = createServer({ cert: pem, key: pem }).listen(0, "127.0.0.1", () => {
  const issuer = `https://127.0.0.1:${server.address().port}`;
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  // Enough for a token of over 40 KB.
  const groups = ["developers", ...Array.from({ length: 800 }, (_, i) => `${i}`.padStart(36, "0"))];
  const provider = new Provider(issuer, {
    clients: ["cluster", "other"].map((id) => ({
      client_id: id,
      client_secret: "secret",
      grant_types: ["authorization_code", "refresh_token"],
      redirect_uris: [`${issuer}/callback`],
    })),
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    claims: { openid: ["sub", "email", "email_verified", "groups"] },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups }),
    }),
  });
  server.on("request", provider.callback());
  console.log(`issuer ${issuer} is ready`);
});
