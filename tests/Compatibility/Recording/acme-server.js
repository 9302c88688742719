// An ACME server whose only order stays pending, so that the cluster keeps a Challenge object.
// usage: node acme-server.js CERTIFICATE KEY
const fs = require("fs");
const https = require("https");

const base = "https://127.0.0.1:14000";
const responses = {
    "/directory": { newNonce: `${base}/nonce`, newAccount: `${base}/account`, newOrder: `${base}/order` },
    "/order": { status: "pending", authorizations: [`${base}/authorization`] },
    "/authorization": {
        status: "pending",
        identifier: { type: "dns", value: "acme.example" },
        challenges: [{ type: "http-01", url: `${base}/challenge`, token: "fixture-token" }],
    },
};

const tls = { cert: fs.readFileSync(process.argv[2]), key: fs.readFileSync(process.argv[3]) };
https
    .createServer(tls, (request, response) => {
        request.resume();
        response.writeHead(200, { "Replay-Nonce": "nonce", "Retry-After": "30", Location: base + request.url });
        response.end(JSON.stringify(responses[request.url] ?? {}));
    })
    .listen(14000, "127.0.0.1");
