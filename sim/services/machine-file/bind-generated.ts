/** Binds services whose operations are generated. Only such systems load this module. */
import { resolve } from "node:path";
import { programTroubles } from "../../engine/check/invariants/program-troubles.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { Invariant, RunRecord } from "../../engine/contract/invariant.ts";
import { type Plan, PLAN_FORMAT, PLAN_VERSION } from "../../engine/contract/plan.ts";
import { policyName } from "../../engine/contract/policy-text.ts";
import type { System } from "../../engine/contract/system.ts";
import { globalObjectOf } from "../nodejs/global-object.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import { plainClientSide } from "../../engine/run/plain-client-side.ts";
import { run } from "../../engine/run/run.ts";
import {
  type Client,
  FINAL_ID,
  type GeneratedWorkload,
  type WorkloadCall,
  type WorkloadContext,
  WorkloadError,
} from "../workloads/generated-workload.ts";
import { STARTUP_MS, waitUntilListening } from "../workloads/listening.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import type { Deployment } from "./service-host.ts";
import { loadSettingsOf, textsOf } from "./service-machines.ts";
import type { ServiceSystem } from "./service-system.ts";

type Assemble = (services: ServiceSystem, deployment: Deployment, builtIn?: readonly Invariant[]) => System;

/** @throws SystemFileError */
export async function bindGenerated(
  services: ServiceSystem,
  deployment: Deployment,
  assemble: Assemble,
): Promise<System> {
  const { file } = deployment;
  const { $openapi, $tests, ...own } = services.operations;
  let workload: GeneratedWorkload;
  try {
    if ($openapi && $tests)
      throw new WorkloadError("expected openapi() or tests(), not both: use two machine files");
    const context = contextOf(services, deployment, assemble, $openapi ?? $tests ?? {});
    workload = $tests
      ? await (await import("../workloads/tests/load-tests.ts")).loadTests($tests, context)
      : await (await import("../workloads/openapi/load-openapi.ts")).loadOpenapi($openapi, context);
    const taken = Object.keys(own).find((f) => Object.hasOwn(workload.operations, f));
    if (taken !== undefined)
      throw new WorkloadError(`"${taken}" is also a generated operation: choose another name`);
  } catch (error) {
    throw error instanceof WorkloadError
      ? new SystemFileError(`${file}: system.operations: ${error.message}`)
      : error;
  }
  const generated: Deployment["generated"] = (instance, plan, memory) => {
    let perform: ReturnType<GeneratedWorkload["start"]> | undefined;
    return (call, declared) => {
      if (!Object.hasOwn(workload.operations, call.f)) return undefined;
      const { id, atMs } = call as WorkloadCall;
      // A client that faults have held up must not disturb the final operation. And shrinking must leave the time to recover.
      const isFinal = id === FINAL_ID;
      if (isFinal !== atMs >= plan.phases.settleMs && call.f !== services.audit)
        return Promise.resolve({ skipped: isFinal ? "too early" : "too late" });
      perform ??= workload.start(
        clientOf(instance, declared),
        policyName(plan.policy).slice(file.length + 1),
        plan,
        memory,
      );
      return perform(call as WorkloadCall);
    };
  };
  const operations = { ...workload.operations, ...own } as ServiceSystem["operations"];
  const system = assemble({ ...services, operations }, { ...deployment, generated }, workload.invariants);
  return {
    ...system,
    notes: [...(system.notes ?? []), ...workload.notes.map((note) => `${file}: ${note}`)],
    workload: {
      ...system.workload,
      ...workload.planning,
      endsWith: FINAL_ID,
      clients: (_, nowUs) => ({
        ...plainClientSide,
        request: ({ id }, request) => ({ ...request, id, atMs: nowUs() / 1000 }),
      }),
    },
    ...(system.programs && {
      programs: {
        ...system.programs,
        problem: () => `${file}: generated operations work only in simulated runs: leave out --real`,
      },
    }),
  };
}

function clientOf(instance: StartedInstance, declared: object): Client {
  const own = globalObjectOf(instance) as typeof globalThis;
  return {
    instance,
    declared,
    fetch: (...request) => own.fetch(...request),
    sleep: (ms) => new Promise((done) => void own.setTimeout(done, ms)),
    timeout: (ms) => own.AbortSignal.timeout(Math.ceil(ms)),
    nowMs: () => instance.machine.timers.now().monoMs,
  };
}

const BASELINE_MS_MAX = 3_600_000;

function contextOf(
  services: ServiceSystem,
  deployment: Deployment,
  assemble: Assemble,
  settings: object,
): WorkloadContext {
  const { file, machines } = deployment;
  const [first = "", ...others] = machines
    .filter(({ service }) => service === machines[0]?.service)
    .map(({ name }) => name);
  const [variant = "", ...variants] = Object.keys(deployment.variants);
  const envOf = (name: string) =>
    textsOf({ ...machines[0]?.settings.env, ...deployment.variants[name]?.env });
  const { port = Number(envOf(variant)["PORT"] ?? 80) } = settings as { readonly port?: number };

  async function withoutFaults<T>(name: string, work: (client: Client) => Promise<T>): Promise<T> {
    let result: { readonly value: T } | undefined;
    let problem = "the run without faults did not end within an hour of virtual time";
    const record = await runWithoutFaults(services, deployment, assemble, name, async (client) => {
      try {
        if (await waitUntilListening(client, first, port)) result = { value: await work(client) };
        else
          problem = `${first} did not listen on port ${port} within ${STARTUP_MS / 1000} s (the option "port" sets another)`;
      } catch (error) {
        problem = error instanceof Error ? error.message : String(error);
      }
    });
    if (result !== undefined) return result.value;
    throw new WorkloadError(problem + programTroubles(record, { callUs: 0, returnUs: Infinity }));
  }
  return {
    file: resolve(file),
    machines: [first, ...others],
    envOf,
    loading: loadSettingsOf(file, machines[0]?.settings ?? {}),
    port,
    variants: [variant, ...variants],
    withoutFaults,
  };
}

/** Starts the system, and does `work` on the machine of the clients, for at most an hour of virtual time. */
export async function runWithoutFaults(
  { machines }: ServiceSystem,
  deployment: Deployment,
  assemble: Assemble,
  variant: string,
  work: (client: Client) => Promise<void>,
): Promise<RunRecord> {
  const system = assemble(
    { machines, operations: { baseline: { run() {} } } },
    { ...deployment, generated: (instance) => (_call, declared) => work(clientOf(instance, declared)) },
  );
  const { record } = await run(baselinePlan(deployment, variant), {
    system: { ...system, workload: { ...system.workload, endsWith: FINAL_ID } },
    invariants: [],
  });
  return record;
}

function baselinePlan({ file, machines }: Deployment, variant: string): Plan {
  const machine = machines[0]?.name ?? "";
  return {
    format: PLAN_FORMAT,
    version: PLAN_VERSION,
    scenario: "baseline",
    seed: 1,
    system: file,
    policy: variant === "" ? file : `${file}#${variant}`,
    cluster: {
      machines: [...machines.map(({ name }) => name), CLIENTS],
      replication: 1,
      durability: "journal",
      transport: "connections",
    },
    network: { latency: { kind: "constant", ms: 2 }, loss: 0, duplicate: 0, reorder: 0 },
    clients: [{ id: "final", machine }],
    deadlineMs: BASELINE_MS_MAX,
    operations: [{ id: FINAL_ID, client: "final", atMs: 0, f: "baseline", key: "k1" }],
    faults: [],
    phases: { healMs: 0, settleMs: 0, endMs: BASELINE_MS_MAX },
    invariants: [],
    rules: ["antithesis-output", "strict-syncs"],
  };
}
