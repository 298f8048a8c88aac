// A page with hashed assets, and a Socket.IO server that answers each message with the name of its replica.
const fs = require("node:fs");
const http = require("node:http");
const path = require("node:path");
const { Server } = require("socket.io");

const ASSETS = path.join(__dirname, "public/assets");
/** @type {Record<string, string>} */
const TYPES = { css: "text/css", js: "text/javascript" };

/** @type {Record<string, string>} */
const manifest = JSON.parse(fs.readFileSync(path.join(ASSETS, "manifest.json"), "utf8"));
const page = `<!doctype html>
<title>Chat</title>
<link rel="stylesheet" href="/assets/${manifest["style.css"]}">
<form><input aria-label="Message" autofocus> <button>Send</button></form>
<ul></ul>
<script src="/socket.io/socket.io.min.js"></script>
<script type="module" src="/assets/${manifest["chat.js"]}"></script>
`;

/**
 * Reads the file for each request, because the folder gets the files of the next version while this one runs.
 * @param {string} url
 * @param {http.ServerResponse} response
 * @returns {void}
 */
function sendAsset(url, response) {
  const match = /^\/assets\/([\w-]+\.(css|js))$/.exec(url);
  if (!match) {
    response.writeHead(404).end();
    return;
  }
  fs.readFile(path.join(ASSETS, match[1]), (error, contents) => {
    if (error) {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, { "Content-Type": TYPES[match[2]], "Cache-Control": "max-age=31536000, immutable" });
    response.end(contents);
  });
}

const server = http.createServer((request, response) => {
  const [url] = (request.url ?? "").split("?");
  if (url === "/up") {
    response.end();
  } else if (url === "/") {
    response.writeHead(200, { "Content-Type": "text/html; charset=utf-8", "Cache-Control": "no-cache" });
    response.end(page);
  } else {
    sendAsset(url, response);
  }
});

const io = new Server(server);
io.on("connection", (socket) => {
  socket.on("message", (/** @type {unknown} */ text) => {
    if (typeof text === "string") socket.send({ text, replica: process.env.REPLICA });
  });
});

// Process 1 of a container ignores a signal that has no handler. The clients reconnect to the other replica.
process.on("SIGTERM", () => io.close(() => process.exit(0)));
server.listen(3000);
