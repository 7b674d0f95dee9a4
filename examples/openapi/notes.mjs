// A service with a bug: it answers first, and saves once a second.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import express from "express";

const notes = new Map(existsSync("notes.json") ? JSON.parse(readFileSync("notes.json", "utf8")) : []);
setInterval(() => {
  writeFileSync("notes.new", JSON.stringify([...notes]), { flush: true });
  renameSync("notes.new", "notes.json");
}, 1000);

express()
  .use(express.json())
  .post("/notes", (request, response) => {
    const note = { ...request.body, id: randomUUID() };
    notes.set(note.id, note);
    response.status(201).json(note);
  })
  .get("/notes/:id", ({ params }, response) => {
    if (notes.has(params.id)) response.json(notes.get(params.id));
    else response.sendStatus(404);
  })
  .delete("/notes/:id", ({ params }, response) => {
    notes.delete(params.id);
    response.sendStatus(204);
  })
  .listen(process.env.PORT);
