import { expect, test } from "vitest";
import { runBatch } from "../../../sim/campaign/search/run-batch.ts";
import type { BatchTask } from "../../../sim/campaign/search/batch-task.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";
import { trialJobOf } from "../../../sim/services/trials/trial-job.ts";
import { createControl } from "../../../sim/engine/threads/control.ts";
import { hasUnknownInput, withOwnInputs } from "../../../sim/services/nodejs/files/inputs.ts";
import { defined } from "../../support/defined.ts";
import { createServiceFiles } from "../../support/service-files.ts";
import { pairsOfShard } from "../../../sim/services/plugin/run/search-services.ts";
import { plugin } from "../../../sim/cli/plugin/registered.ts";

const files = createServiceFiles();

async function serviceOf(name: string, program: string) {
  files.fileOf(`${name}.mjs`, program);
  const file = files.fileOf(
    `${name}.sim.mjs`,
    `import { defineSystem, program } from "cache-sim/node";
    export const system = defineSystem({
      machines: { api: program("./${name}.mjs") },
      operations: { claim: { run: () => fetch("http://api/", { method: "POST" }) } },
      checks: { "all-or-none": "warn", "no-duplicate-effects": "warn" },
    });`,
  );
  return { file, registry: await files.load(file) };
}

test("a race search on a service that crashes at every start stops early and reports the service's error", async () => {
  const { file, registry } = await serviceOf("crashing", 'throw new Error("no DATABASE_URL");');
  const [named, inputs] = await withOwnInputs(() => trialJobOf(registry, file, "races"));
  // In the five minutes that a start may take, it would end 190 times.
  expect(named).toMatch(/^api did not start listening; api had ended by itself 42 times, .*no DATABASE_URL/);
  expect(hasUnknownInput(inputs)).toBe(true);

  expect(await trialJobOf(registry, file, "partial-failures", { isBesideOthers: true })).toBe(named);
  const job = (await trialJobOf(registry, file, "races", { isBesideOthers: true })) as Job;
  const task = { job, seeds: pairsOfShard(defined(job.trials)), slot: 0 } as BatchTask;
  expect(await runBatch(task, registry, createControl(1), plugin.runBatch)).toMatchObject({
    failedSeeds: [1],
    tally: {
      errors: [
        {
          name: "SearchNotStarted",
          example: `The search for the check "no-races" could not start: ${named as string}`,
        },
      ],
    },
  });
});

test('the race search reports "could not start" if the service rejects every request or its routes could not be probed in time', async () => {
  const { file, registry } = await serviceOf(
    "refusing",
    'import http from "node:http"; http.createServer((_, reply) => reply.writeHead(401).end()).listen(80);',
  );
  const failureOf = async (failed?: { failure: string }) =>
    ((await trialJobOf(registry, file, "races", { surveyed: failed, isBesideOthers: true })) as Job).trials
      ?.failure;
  expect(await failureOf()).toMatch(/could not start: no request was accepted: claim \(HTTP 401\)$/);
  expect(await failureOf({ failure: "no time" })).toMatch(/could not start: no time$/);
});
