import { randomUUID } from "node:crypto";
import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import express from "express";
import { z } from "zod";
import { found } from "../shared/errors.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const FILE = "data/content.json";
const NewEvent = z.object({
  title: z.string().min(1).max(120),
  venue: z.string().min(1),
  date: z.iso.date(),
});
await mkdir("data", { recursive: true });

async function readContent() {
  try {
    return JSON.parse(await readFile(FILE, "utf8"));
  } catch (error) {
    if (error.code === "ENOENT") return { events: [] };
    throw error;
  }
}

async function rewrite(edit) {
  const content = await readContent();
  const result = edit(content);
  const temporary = `${FILE}.${randomUUID()}.tmp`;
  await writeFile(temporary, JSON.stringify(content, null, 2), { flush: true });
  await rename(temporary, FILE);
  return result;
}

let queue = Promise.resolve();
function change(edit) {
  if (!FIXED) return rewrite(edit);
  const result = queue.then(() => rewrite(edit));
  queue = result.catch(() => {});
  return result;
}

const eventOf = ({ events }, id) => found(events.find((event) => event.id === id));

const app = express().use(express.json());
app.get("/api/events", async (_request, response) => response.json((await readContent()).events));
app.get("/api/events/:id", async (request, response) => {
  response.json(eventOf(await readContent(), request.params.id));
});
app.post("/api/events", async (request, response) => {
  const event = { id: randomUUID(), ...NewEvent.parse(request.body), createdAt: new Date() };
  await change(({ events }) => events.push(event));
  response.status(201).json(event);
});
app.put("/api/events/:id", async (request, response) => {
  const fields = { ...NewEvent.parse(request.body), updatedAt: new Date() };
  response.json(await change((content) => Object.assign(eventOf(content, request.params.id), fields)));
});
app.delete("/api/events/:id", async (request, response) => {
  await change((content) => {
    const event = eventOf(content, request.params.id);
    content.events = content.events.filter((other) => other !== event);
  });
  response.status(204).end();
});
serveExpress(app);
