/** Records the calls of one run, and gives them to the built-in checks. Only a run that needs calls loads this. */
import { Observer } from "../calls/checks/observer.ts";
import { runChecks } from "../calls/checks/run-checks.ts";
import { recordCalls, type Traffic } from "../calls/record-calls.ts";
import type { CheckName } from "../../engine/contract/built-in-checks.ts";
import type { RunRecord, Violation } from "../../engine/contract/invariant.ts";
import { isOfSimulator } from "../../engine/files/package-files.ts";
import type { ServiceMachine } from "./service-machines.ts";

export interface CallWatch {
  /** Null without checks. */
  readonly observer: Observer | null;
  /** Call it before the programs are ended. */
  stop(): void;
  check(record: RunRecord): readonly Violation[];
  /** See `RunCoverage.calls`. */
  kinds(): string[];
}

export function watchCalls(
  machines: readonly ServiceMachine[],
  checks: readonly CheckName[],
  ...recording: Parameters<typeof recordCalls>
): CallWatch {
  const [kernel, , , sink] = recording;
  const programs = new Set(
    machines.filter(({ file }) => file !== null && !isOfSimulator(file)).map(({ name }) => name),
  );
  const services = new Map(machines.map(({ name, service }) => [name, service]));
  const serviceOf = (machine: string): string => services.get(machine) ?? machine;
  const endCalls = recordCalls(...recording);
  const observer = checks.length === 0 ? null : new Observer(kernel, programs, sink !== undefined);
  let traffic: Traffic;
  return {
    observer,
    stop() {
      observer?.stop();
      traffic = endCalls();
    },
    kinds: () => [
      ...new Set(
        traffic.calls.map(
          ({ from, to, request, answer, end }) =>
            `${serviceOf(from)} ${serviceOf(to)} ${request.kind} ${answer?.status} ${end?.fate}`,
        ),
      ),
    ],
    check: (record) =>
      observer === null ? [] : runChecks(checks, { ...traffic, record, observer, programs, serviceOf }),
  };
}
