import { symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { watchFrameworks } from "../../../sim/services/init/observe/frameworks.ts";
import { libraryWrites, withLibraries } from "../../../sim/services/init/observe/library-routes.ts";
import { nextRoutes, type NextServer } from "../../../sim/services/init/observe/next-routes.ts";
import { type Registered, writingRoutes } from "../../../sim/services/init/observe/registered.ts";
import { isServed } from "../../../sim/services/init/observe/served-methods.ts";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { loadProgram, type Program } from "../../../sim/services/nodejs/program/program.ts";
import { uncalledAmong } from "../../../sim/services/workloads/recorded/script/inventory.ts";
import { writeProject } from "../../support/project.ts";

/** @param lines such as `POST /jobs board`, which ends with a package */
const routesOf = (...lines: string[]): Registered[] =>
  lines
    .map((line) => line.split(" "))
    .map(([method = "", path = "", library]) => ({ method, path, library }));

test("a route is attributed to a library that defines it, but not to a wrapper that only forwards it", async () => {
  const folder = writeProject({
    "main.cjs": `const app = require("express")();
      app.post("/notes", () => {});
      require("wrapper").post(app, "/orders", () => {});
      app.use("/admin", require("board"));`,
    "node_modules/wrapper/index.js": `exports.post = (app, path, handler) => app.post(path, (...args) => handler(...args));`,
    "node_modules/board/index.js": `module.exports = require("express").Router().put("/jobs/:id/retry", () => {});`,
  });
  symlinkSync(resolve("node_modules/express"), join(folder, "node_modules/express"), "junction");
  const program = await loadProgram(join(folder, "main.cjs"));
  let routes: Registered[] = [];
  const start: Program["start"] = async (modules) => {
    const frameworks = watchFrameworks(modules, program.file);
    await frameworks.ready;
    const exports = await program.start(modules);
    routes = frameworks.routes();
    return exports;
  };
  const machines = createMachines({ programs: { app: { ...program, start } } });
  await machines.kernel.run(1_000_000);
  machines.stop();
  expect(routes).toEqual(routesOf("POST /notes", "POST /orders", "PUT /admin/jobs/:id/retry board"));
  expect(libraryWrites(routes)).toBe("1 writing route of board");
  expect(writingRoutes(routes)).toEqual(["POST /notes", "POST /orders"]);
});

test("a library's routes are tested if the project has no writing route of its own", () => {
  expect(withLibraries(routesOf("GET /health", "POST /items cms"), () => `post("/items")`)).toEqual(
    routesOf("GET /health", "POST /items"),
  );
});

const NEXT: NextServer = {
  distDir: "/app/.next",
  nextConfig: { basePath: "/b" },
  getAppPathsManifest: () => ({
    "/page": "page.js",
    "/(shop)/(open)/notes/[note-id]/route": "note.js",
    "/files/[...path]/route": "file.js",
    "/files/[[...rest]]/route": "file.js",
    "/edge/route": "file.js",
  }),
  getPagesManifest: () => ({ "/_app": "", "/apiary": "", "/api/tags/[id]": "" }),
  getMiddlewareManifest: () => ({ functions: { "/edge/route": {} } }),
};
const builtRoutes = (server: NextServer): Promise<Registered[]> =>
  nextRoutes(server, async (file) => ({
    routeModule: {
      userland: file === "/app/.next/server/note.js" ? { GET() {}, DELETE() {} } : { PUT() {} },
    },
  }));

test("the routes of Next.js come from its manifests, with the methods that they export", async () => {
  const routes = await builtRoutes(NEXT);
  expect(routes.filter((each) => !each.takesAnyMethod)).toEqual([
    ...routesOf("GET /b/notes/:note_id", "DELETE /b/notes/:note_id"),
    { method: "PUT", path: "/b/files/:path", hasRest: true },
    { method: "PUT", path: "/b/files", hasRest: true },
  ]);
  expect(uncalledAmong(writingRoutes(routes), routesOf("PUT /b/files/a/b", "DELETE /b/edge"))).toEqual([
    "DELETE /b/notes/:note_id",
    "PUT /b/files/*",
    "ANY /b/api/tags/:id",
  ]);
  const [first] = await builtRoutes({ ...NEXT, nextConfig: { trailingSlash: true } });
  expect(first).toEqual({ method: "GET", path: "/notes/:note_id/" });
});

test.each([
  ["PUT", "405", "405", false],
  ["PUT", "400", "405", true],
  ["PUT", "200", "0", true],
  ["PUT", "200 writes", "200", true],
  ["POST", "200", "200", false],
  ["GET", "200", "200", true],
  ["POST", "401", "401", true],
  ["PUT", "401", "401", false],
  ["POST", "200 writes", "200 writes", true],
  ["GET", "200 writes", "200 writes", false],
])(
  "init infers whether a route supports %s from its status %s and an unknown method's status %s: %s",
  (method, own, control, expected) => {
    const outcomeOf = (text: string) => ({
      status: Number.parseInt(text),
      hasChanged: text.endsWith("writes"),
    });
    expect(isServed(method, outcomeOf(own), outcomeOf(control))).toBe(expected);
  },
);
