/**
 * Converts a `ServiceSystem` to an `OwnSystem`, the harness's common form for user-defined systems:
 * operations and invariants.
 */
import type { Operation } from "../../engine/contract/history.ts";
import type { OwnInvariant, OwnViolation } from "../../engine/contract/invariant-file.ts";
import type { OwnSystem } from "../../engine/registry/custom/own-system.ts";
import { shortened } from "../../engine/text/shortened.ts";
import type { ServiceInvariant, ServiceSystem } from "./service-system.ts";

const SUMMARY_LENGTH_MAX = 200;

/**
 * Converts the services to a generic system definition. Its `start` throws, because the machines are started
 * separately.
 */
export function ownSystemFrom(services: ServiceSystem): OwnSystem {
  const {
    machines,
    operations,
    audit,
    progress,
    invariants = {},
    model,
    isolation,
    initial,
    isKeyed,
    summary,
    variants,
  } = services;
  return {
    summary: summary ?? shortened(`the services ${Object.keys(machines).join(", ")}`, SUMMARY_LENGTH_MAX),
    operations: Object.fromEntries(
      Object.entries(operations).map(([f, { weight, input }]) => [
        f,
        { ...(weight !== undefined && { weight }), ...(input !== undefined && { input }) },
      ]),
    ),
    isKeyed: isKeyed ?? model !== undefined,
    ...(audit !== undefined && { audit }),
    ...(progress !== undefined && { progress }),
    ...(model !== undefined && { model }),
    ...(isolation !== undefined && { isolation }),
    ...(initial !== undefined && { initial }),
    ...(variants !== undefined && { variants }),
    invariants: Object.fromEntries(
      Object.entries(invariants).map(([name, invariant]) => [
        name,
        typeof invariant === "function" ? invariantFrom(name, invariant) : invariant,
      ]),
    ),
    start() {
      throw new Error("a service's machines must be started by the service host, not directly");
    },
  };
}

function invariantFrom(name: string, check: ServiceInvariant): OwnInvariant {
  return {
    summary: name,
    check(run) {
      const whole = { assertions: [], facts: [], logs: [], ...run, calls: run.calls ?? [] };
      if (run.calls === undefined)
        Object.defineProperty(whole, "calls", { enumerable: false, get: refuseCalls });
      const found = check(whole) ?? [];
      const list = typeof found === "string" ? [found] : found;
      if (!Array.isArray(list)) return found as readonly OwnViolation[];
      return list.map((each: string | OwnViolation): OwnViolation =>
        typeof each === "string" ? { summary: each, operations: namedIn(each, run.history) } : each,
      );
    },
  };
}

function refuseCalls(): never {
  throw new Error("this run has no calls: add recordsCalls: true to the system, and leave out --real");
}

/** Finds the operations whose ids, such as `c1#7`, appear in the text. */
function namedIn(text: string, history: readonly Operation[]): Operation[] {
  const names = new Set(text.match(/\b[\w-]+#\d+\b/g));
  return history.filter(({ id }) => names.has(id));
}
