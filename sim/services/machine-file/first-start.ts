/**
 * Lets runs skip a slow first start (such as migrations) by beginning from its saved state. See
 * `measure-first-start.ts`.
 */
import { hasRule, type Plan } from "../../engine/contract/plan.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import { disturbsStartup, type ProgramSystem } from "./fit-plan.ts";
import { triesFirstStart } from "../trials/trial-plan.ts";
import { noteUnknownInput } from "../nodejs/files/inputs.ts";
import { cachedRuns } from "./cached-runs.ts";
import { variantOf } from "./deployment.ts";
import type { SystemParts } from "./without-faults.ts";
import type { CheckingHost } from "./check-run.ts";

/** @param system the result of calling `assemble` on `parts`, with `startupMs` added */
export function withFirstStart(system: ProgramSystem, parts: SystemParts): ProgramSystem {
  const { services, deployment } = parts;
  const canMigrate = Object.entries(services.machines).some(
    ([name, machine]) => !("redis" in machine) && deployment.backends.get(name)?.startingFrom !== undefined,
  );
  if (!canMigrate) return system;
  const known = new Map<string, Awaited<ReturnType<typeof load>>>();
  const errors = new Map<string, string>();

  async function load(subject: string, isAborted: (() => boolean) | undefined, tracksCode: boolean) {
    const { assembleAfter, measureFirstStart } = await import("./measure-first-start.ts");
    const variant = variantOf(deployment, subject);
    const readyMs = (await system.startupMs?.(subject, isAborted)) ?? 0;
    const measure = () => measureFirstStart(parts, { variant, readyMs, isAborted });
    const tracking = tracksCode ? await import("./changes/tracked-start.ts") : null;
    const { found, code } = await cachedRuns<{ found: Awaited<ReturnType<typeof measure>>; code?: string[] }>(
      deployment,
      ["first start", variant, readyMs],
      async () => tracking?.trackExecutedCode(measure) ?? { found: await measure() },
      {
        accepts: (kept) => !tracksCode || kept.code !== undefined,
        renew: (kept, paths) =>
          Promise.resolve(tracking?.isUntouched(kept.code ?? [], paths) ? kept : undefined),
      },
    ).catch((error: unknown) => {
      if (error instanceof AbortedError) throw error;
      errors.set(subject, error instanceof Error ? error.message : String(error));
      // The error may be temporary, such as a full disk, so stop later commands from reusing results that
      // depend on it.
      noteUnknownInput();
      return { found: null, code: undefined };
    });
    return (
      found && {
        start: { ...found.start, ...(tracksCode && code && { code }) },
        system: assembleAfter(found, parts)(services, deployment),
      }
    );
  }

  return {
    ...system,
    rulesOf: (plan) => [
      ...(disturbsStartup(plan) ? [] : ["after-first-start" as const]),
      ...(system.rulesOf?.(plan) ?? []),
    ],
    async firstStart(subject, isAborted, tracksCode = false) {
      const before = known.get(subject);
      if (before === undefined || (tracksCode && before !== null && before.start.code === undefined))
        known.set(subject, await load(subject, isAborted, tracksCode));
      return known.get(subject)?.start ?? null;
    },
    firstStartError: (subject) => errors.get(subject),
    host(plan, calls, extras): CheckingHost {
      const after = hasRule(plan, "after-first-start") ? known.get(plan.policy)?.system : undefined;
      const host = (after ?? system).host?.(plan, calls, extras) as CheckingHost;
      const firstStarts = after === undefined ? (hasFaults(plan) ? ["tried"] : null) : ["skipped"];
      return {
        ...host,
        tested(record) {
          const found = host.tested?.(record);
          return found?.tested && firstStarts
            ? { ...found, tested: { ...found.tested, firstStarts } }
            : found;
        },
      };
    },
  };
}

const hasFaults = ({ faults, trials }: Plan): boolean =>
  faults.length > 0 || triesFirstStart(trials?.pairs ?? []);
