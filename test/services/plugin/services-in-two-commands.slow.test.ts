import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { cli, emptyFolder } from "../../support/cli.ts";
import { isFull } from "../../support/depth.ts";

const installed = fileURLToPath(new URL("../../../node_modules/express", import.meta.url));

/** As somebody wrote it who knows nothing of the simulator. */
const SERVER = `
import express from "express";
const app = express();
app.use(express.json());
const bookings = [];
app.get("/bookings", (request, response) => response.json(bookings));
app.post("/bookings", (request, response) => {
  const { guest, nights } = request.body;
  bookings.push({ guest, nights });
  response.status(201).end();
});
app.listen(process.env.PORT ?? 3000, () => console.log("open"));
`;

async function initService(): Promise<string> {
  const cwd = emptyFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(installed, join(cwd, "node_modules", "express"));
  writeFileSync(join(cwd, "bookings.mjs"), SERVER);

  const written = await cli(["init", "service", "./bookings.mjs"], { cwd });
  expect(written).toMatchObject({ code: 0, stderr: "" });
  expect(written.stdout).toContain("npx cache-sim run --system ./bookings.sim.ts");
  expect(readFileSync(join(cwd, "bookings.sim.ts"), "utf8")).toContain(
    '"POST /bookings": { guest: "string", nights: "string" }',
  );
  return cwd;
}

test("init service writes a system file for an Express service", async () => {
  await initService();
});

test.runIf(isFull)(
  "init service and run find the writes that an Express service loses in a crash",
  async () => {
    const cwd = await initService();
    const system = ["--system", "./bookings.sim.ts"];
    const ran = await cli(["run", "crash-restart", ...system, "--seeds", "1..4", "--workers", "2"], { cwd });
    expect(ran.stdout).toMatch(/POST \/bookings was acknowledged with 201, but/);
    expect(ran.stdout).toContain("1 UNEXPECTED problem");
    expect(ran.code).toBe(1);

    const calm = await cli(["run", "calm", "partition-heal", ...system, "--seeds", "1..2"], { cwd });
    expect(calm).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("no unexpected violation") as string,
    });

    const again = await cli(["init", "service", "./bookings.mjs"], { cwd });
    expect(again).toMatchObject({ code: 0, stderr: "" });
    expect(again.stdout).toContain("Nothing to add to bookings.sim.ts.");

    // As some editors save it.
    writeFileSync(join(cwd, "package.json"), '\uFEFF{ "name": "@hotel/desk", "type": "module" }');
    writeFileSync(join(cwd, "index.mjs"), SERVER);
    const named = await cli(["init"], { cwd });
    expect(named).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("desk.sim.ts runs ./index.mjs") as string,
    });

    const manifest = await cli(["init", "service", join(installed, "package.json")], { cwd });
    expect(manifest).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("expected the entry point of a Node.js program") as string,
    });
    const nowhere = await cli(["init", "service", "./nowhere.ts"], { cwd });
    expect(nowhere.stderr).toContain("there is no such file");
  },
);
