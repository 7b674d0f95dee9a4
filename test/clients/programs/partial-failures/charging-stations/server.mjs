import express from "express";
import { z } from "zod";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { connectors, migrate, stations } from "./database.mjs";

const FOREIGN_KEY_VIOLATION = "23503";
const StationInput = z.object({
  name: z.string().min(1).max(100),
  city: z.string().min(1).max(100),
  status: z.enum(["planned", "online", "offline"]).default("planned"),
});
const NewConnector = z.object({
  plug: z.enum(["type2", "ccs", "chademo"]),
  powerKw: z.int().min(1).max(400),
});

const app = express().use(express.json());
app.post("/stations", async (request, response) => {
  response.status(201).json(await stations.save(StationInput.parse(request.body)));
});
app.get("/stations", async (_request, response) => {
  response.json(await stations.find({ order: { id: "ASC" } }));
});
app.get("/stations/:id", async (request, response) => {
  response.json(found(await stations.findOneBy({ id: rowId(request.params.id) })));
});
app.put("/stations/:id", async (request, response) => {
  const id = rowId(request.params.id);
  const fields = StationInput.parse(request.body);
  found((await stations.update({ id }, fields)).affected);
  response.json({ id, ...fields });
});
app.delete("/stations/:id", async (request, response) => {
  found((await stations.delete({ id: rowId(request.params.id) })).affected);
  response.status(204).end();
});
app.post("/stations/:id/connectors", async (request, response) => {
  const fields = { ...NewConnector.parse(request.body), stationId: rowId(request.params.id) };
  const connector = await connectors.save(fields).catch((error) => {
    throw error.code === FOREIGN_KEY_VIOLATION ? refuse(404, "not found") : error;
  });
  response.status(201).json(connector);
});
app.get("/stations/:id/connectors", async (request, response) => {
  response.json(
    await connectors.find({ where: { stationId: rowId(request.params.id) }, order: { id: "ASC" } }),
  );
});

await migrate();
serveExpress(app);
