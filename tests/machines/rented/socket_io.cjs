// Clients of examples/socket-io on the internet: `polling ADDRESS...`, `upgrade ADDRESS...` and `browse ADDRESS...`.
const { once } = require("node:events");
const fs = require("node:fs");
const https = require("node:https");
const net = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");
const tls = require("node:tls");
const { io } = require("socket.io-client");

const NAME = "chat.example.com";
const [action, ...addresses] = process.argv.slice(2);
const secureContext = tls.createSecureContext({ ca: fs.readFileSync("root.crt") });

// Each request has its own connection, to the next address of the domain.
let connections = 0;
const agent = new https.Agent();
agent.createConnection = () => {
  const socket = net.connect(443, addresses[connections++ % addresses.length]);
  return tls.connect({ socket, servername: NAME, secureContext });
};

// Returns the replica that has answered ten messages, or the reason why the session ended.
async function session(transports) {
  const socket = io(`https://${NAME}`, { transports, agent, withCredentials: true, reconnection: false, forceNew: true });
  const ended = new Promise((resolve) => {
    socket.on("connect_error", (error) => resolve(`failed:${error.description}`));
    socket.on("disconnect", (_, details) => resolve(`failed:${details?.description}`));
  });
  const talk = async () => {
    if (transports.includes("websocket")) await once(socket.io.engine, "upgrade");
    const replicas = new Set();
    for (let count = 0; count < 10; count++) {
      socket.send(`text ${count}`);
      const [answer] = await once(socket, "message");
      replicas.add(answer.text === `text ${count}` ? answer.replica : "wrong text");
    }
    return `${socket.io.engine.transport.name}:${[...replicas]}`;
  };
  const result = await Promise.race([ended, talk()]);
  socket.close();
  return result;
}

async function sessions(transports) {
  const results = await Promise.all(Array.from({ length: 8 }, () => session(transports)));
  console.log([...new Set(results)].sort().join(" "));
}

function get(path) {
  return new Promise((resolve, reject) => {
    https.get({ host: NAME, path, agent }, async (response) => {
      try {
        const body = Buffer.concat(await response.toArray()).toString();
        if (response.statusCode === 200) resolve(body);
        else reject(new Error(`${path}: ${response.statusCode}`));
      } catch (error) {
        reject(error);
      }
    }).on("error", reject);
  });
}

// Loads pages without cookies or retries until the input ends, each time with the assets of all pages so far.
async function browse() {
  const assets = new Set();
  const visit = async () => {
    try {
      for (const [path] of (await get("/")).matchAll(/\/assets\/[^"]+/g)) assets.add(path);
      for (const path of assets) await get(path);
    } catch (error) {
      console.log(error.message);
    }
  };
  let hasEnded = false;
  process.stdin.on("end", () => (hasEnded = true)).resume();
  await visit();
  console.log("started");
  while (!hasEnded) {
    await visit();
    await sleep(50);
  }
  for (let count = 0; count < 4; count++) await visit();
  console.log(`${assets.size} assets`);
  console.error(`${connections} requests`);
}

const actions = { polling: () => sessions(["polling"]), upgrade: () => sessions(["polling", "websocket"]), browse };
actions[action]().then(() => process.exit(0));
