// A replicated map. A writer repeats its message over UDP until every peer has acknowledged it.
import { createSocket } from "node:dgram";
import { setTimeout as sleep } from "node:timers/promises";

const PORT = 7000;
const peers = process.env.SIM_PEERS.split(",");
const entries = new Map();
const waiting = new Map();
const socket = createSocket("udp4");
const send = (message, host) => socket.send(JSON.stringify(message), PORT, host, () => {});

socket.on("message", (bytes, { address }) => {
  const { key, entry, acknowledged, from } = JSON.parse(bytes);
  if (acknowledged !== undefined) return void waiting.get(acknowledged)?.delete(from);
  store(key, entry);
  send({ acknowledged: entry.id, from: process.env.HOSTNAME }, address);
});
socket.bind(PORT);

function store(key, entry) {
  const { version = 0, id = "" } = entries.get(key) ?? {};
  if (entry.version > version || (entry.version === version && entry.id > id)) entries.set(key, entry);
}

export async function put(key, value) {
  const entry = { value, version: (entries.get(key)?.version ?? 0) + 1, id: crypto.randomUUID() };
  const missing = new Set(peers);
  store(key, entry);
  waiting.set(entry.id, missing);
  while (missing.size > 0) {
    for (const peer of missing) send({ key, entry }, peer);
    await sleep(50);
  }
  waiting.delete(entry.id);
}

export const get = (key) => entries.get(key)?.value;
