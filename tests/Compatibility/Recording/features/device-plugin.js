// A device plugin with two devices of example.com/dongle, so that the agent writes a checkpoint and an allocation.
// usage: node device-plugin.js DIRECTORY_OF_KUBELET_SOCK
const http2 = require("http2");
const net = require("net");

// Protobuf and gRPC framing, for messages below 128 bytes.
const join = (parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const field = (number, ...parts) => join([[(number << 3) | 2, join(parts).length], ...parts]);
const frame = (...parts) => join([[0, 0, 0, 0, join(parts).length], ...parts]);

const directory = process.argv[2];
const grpc = { "content-type": "application/grpc" };
const responses = {
    GetDevicePluginOptions: frame(),
    ListAndWatch: frame(...["first", "second"].map((id) => field(1, field(1, id), field(2, "Healthy")))),
    Allocate: frame(field(1, field(1, field(1, "DONGLE"), field(2, "granted")))),
};

http2
    .createServer((request, response) => {
        const method = request.url.split("/").pop();
        request.resume();
        response.addTrailers({ "grpc-status": "0" });
        response.writeHead(200, grpc).write(responses[method]);
        if (method !== "ListAndWatch") response.end();
    })
    .listen(`${directory}/dongle.sock`, () => {
        const agent = http2.connect("http://localhost", {
            createConnection: () => net.connect(`${directory}/kubelet.sock`),
        });
        agent
            .request({ ":method": "POST", ":path": "/v1beta1.Registration/Register", ...grpc })
            .on("close", () => agent.close())
            .resume()
            .end(frame(field(1, "v1beta1"), field(2, "dongle.sock"), field(3, "example.com/dongle")));
    });
