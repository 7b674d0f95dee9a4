import { describeCacheEvent } from "../../sim/cache/adapter/cache-words.ts";
import type { FailureSteps } from "../../sim/campaign/explain/explain.ts";
import { renderSteps } from "../../sim/campaign/report/run/explain-report.ts";
import { plainStyle } from "../../sim/campaign/report/text/style.ts";
import { optionsFor, type Registry } from "../../sim/engine/registry/registry.ts";
import { run } from "../../sim/engine/run/run.ts";
import { createStateRecording } from "../../sim/engine/trace/state-recording.ts";

/**
 * Lists the values of a counterexample that any replica ever held, according to the snapshots of a separate
 * run. A value is `missing` if the default output has no step for the moment when it was first stored.
 */
export async function storedValues(steps: FailureSteps, registry: Registry) {
  const { plan, violation } = steps;
  const recording = createStateRecording(plan.cluster.machines);
  await run(plan, { ...optionsFor(registry, plan), trace: recording, states: recording.watch });
  recording.finish();
  const printed = renderSteps(steps, null, describeCacheEvent, {
    style: plainStyle,
    width: 100,
    isBrief: true,
  })
    .join("\n")
    .split(/^ ?\d+\. +/m)
    .map((step) => `${step.replaceAll(/[\s|,"]+/g, " ")} `);
  const stored = new Set<string>();
  const missing = new Set<string>();
  for (const { key, value: own, found, expected } of violation.operations)
    for (const value of [own, found, expected].filter((each) => typeof each === "string")) {
      const first = recording.states.transitions?.find(({ snapshot }) =>
        snapshot?.copyOf?.(key)?.replaceAll('"', "").startsWith(`${value} (`),
      );
      if (first === undefined) continue;
      stored.add(value);
      const time = (first.step.timeUs / 1000).toFixed(3);
      if (
        !printed.some(
          (step) => step.startsWith(time) && step.includes(`holds ${steps.valueNames?.[value] ?? value} `),
        )
      )
        missing.add(value);
    }
  return { stored: [...stored], missing: [...missing] };
}
