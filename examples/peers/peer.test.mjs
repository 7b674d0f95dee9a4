import assert from "node:assert/strict";
import { test } from "node:test";
import { program, simulate } from "cache-sim/sim";

await test("an acknowledged write survives a partition and the crash of its writer", async () => {
  await simulate({ system: { machines: { n: program("./peer.mjs", { count: 3 }) } } }, async (sim) => {
    sim.partition(["n-1"], ["n-2"]);
    const written = sim.program("n-1").put("k", 1); // an export of peer.mjs
    await Promise.race([written, sim.sleep(1000)]);
    sim.heal();
    await written;
    sim.crash("n-1");
    assert.equal(await sim.program("n-2").get("k"), 1);
  });
});
