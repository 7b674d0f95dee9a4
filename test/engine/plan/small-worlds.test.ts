import { expect, test } from "vitest";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { membersAtLast } from "../../../sim/engine/contract/members.ts";
import { knownNames } from "../../../sim/cli/known.ts";
import { smallWorldOf } from "../../../sim/engine/plan/draw/draw-plan-world.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";

test.each(["[{ add: [s1], remove: [n3] }]", "[{ remove: [n3] }, { add: [s1] }]"])(
  "with discovery, randomly generated small clusters keep three members and three replicas through the changes %s",
  (changes) => {
    const cluster = "{ machines: 3, spares: 1, transport: connections, discovery: true }";
    const loaded = loadScenario(
      `{ name: x, story: y, cluster: ${cluster}, changes: ${changes} }`,
      "x.yaml",
      knownNames,
    );
    if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
    const worlds = Array.from({ length: 50 }, (_, seed) =>
      smallWorldOf(loaded.value, undefined, createDraw(seed)),
    );
    const sizes = worlds
      .filter((world) => world.changes.length > 0)
      .map((world) => `${world.cluster.replication} of ${membersAtLast(world).length}`);
    expect([...new Set(sizes)]).toEqual(["3 of 3"]);
  },
);
