// Each route reads, waits, and writes what it has read. None of the waits is a call, and none takes virtual time.
import { randomUUID, scrypt } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { promisify } from "node:util";
import { createTransport } from "nodemailer";

const mail = createTransport({ host: "mail", port: 25, ignoreTLS: true });
const hash = (text) => promisify(scrypt)(text, "salt", 16, { N: 2 });
const load = (name) => JSON.parse(readFileSync(`${name}/all.json`, "utf8"));
const save = (name, value) => writeFileSync(`${name}/all.json`, JSON.stringify(value));
const first = { sessions: [], failures: 0, pins: { isSet: false, removals: 0 }, invitations: [], guests: [] };
for (const [name, value] of Object.entries(first)) {
  mkdirSync(name, { recursive: true });
  save(name, value);
}

const routes = {
  async "/login"({ password }) {
    const [sessions, failures, token] = [load("sessions"), load("failures"), randomUUID()];
    await hash(password);
    if (password !== "right") return (save("failures", failures + 1), [401]);
    save("sessions", [...sessions, token]);
    return [200, { token }];
  },
  async "/logout"(_, token) {
    const others = load("sessions").filter((each) => each !== token);
    await writeFile("sessions/all.json", JSON.stringify(others));
    return [200];
  },
  "/me": () => [200],
  "/pin": () => (save("pins", { ...load("pins"), isSet: true }), [200]),
  async "/unpin"() {
    if (!load("pins").isSet) return [200];
    await hash("");
    save("pins", { isSet: false, removals: load("pins").removals + 1 });
    return [200];
  },
  async "/invite"({ to }) {
    const key = randomUUID();
    save("invitations", [...load("invitations"), key]);
    await mail.sendMail({ from: "api@example.com", to, text: `Open https://example.com/join?key=${key}.` });
    return [200];
  },
  async "/join"({ key }) {
    if (!load("invitations").includes(key)) return [410];
    await hash(key);
    save(
      "invitations",
      load("invitations").filter((each) => each !== key),
    );
    save("guests", [...load("guests"), "guest"]);
    return [200];
  },
};

async function answer(request) {
  const body = request.method === "POST" ? await json(request) : {};
  const token = request.headers.authorization;
  if (request.url !== "/login" && !load("sessions").includes(token)) return [401];
  return routes[request.url](body, token);
}

let last = Promise.resolve();
createServer(async (request, response) => {
  last = process.env.FIXED === "1" ? last.then(() => answer(request)) : answer(request);
  const [status, body = {}] = await last;
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(80);
