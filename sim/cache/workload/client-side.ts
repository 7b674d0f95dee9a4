import type { Data, OperationKind, RegisterView } from "../../engine/contract/history.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { ClientSide } from "../../engine/contract/workload.ts";
import { type CacheOperation, inputOf } from "./cache-input.ts";
import type { CacheAnswer, CacheRequest } from "./cache-request.ts";
import { isApiOperation } from "./api-names.ts";
import { plainClientSide } from "../../engine/run/plain-client-side.ts";
import { createClientKnowledge } from "./client-knowledge.ts";
import { createLoadLog } from "./load-log.ts";

/** Creates the programs that use the cache. They remember versions, and load missing values. */
export function createClientSide(operations: readonly PlanOperation[], nowUs: () => number): ClientSide {
  const knowledge = createClientKnowledge(operations);
  const loadLog = createLoadLog(nowUs);
  return {
    request(operation, { key, input, deadlineMs }, machine, onLate): CacheRequest {
      const kind = kindOf(operation);
      const { value = null, ttlMs = null } = inputOf(operation);
      const request = { f: operation.f, kind, key, input, value, ttlMs, deadlineMs };
      if (kind === "getOrLoad") return { ...request, loader: loadLog.loaderFor(operation, machine, onLate) };
      if (kind !== "compareAndSet") return request;
      const known = knowledge?.expected(operation);
      return { ...request, expected: known?.version ?? null, replaces: known?.value ?? null };
    },
    answered: (operation, answer) => knowledge?.note(operation, answer as CacheAnswer),
    machineCrashed: (machine) => loadLog.machineCrashed(machine),
    traceCall(operation) {
      if (kindOf(operation) === "call") return plainClientSide.traceCall(operation);
      const { value, ttlMs } = inputOf(operation);
      return { kind: operation.f, key: operation.key, value, ttlMs };
    },
    traceAnswer(answer) {
      if (answer.output !== undefined) return plainClientSide.traceAnswer(answer);
      const { result, value = null, error, effect } = answer as Partial<CacheAnswer>;
      return { result, value, error, effect };
    },
    recorded(operation, answer, request) {
      const kind = kindOf(operation);
      if (kind === "call") return plainClientSide.recorded(operation, answer, request);
      const { value = null, ttlMs = null } = inputOf(operation);
      const {
        output,
        value: found = typeof output === "string" ? output : null,
        effect,
      } = answer as Partial<CacheAnswer>;
      const view: RegisterView = {
        kind,
        value: kind === "get" ? found : value,
        ttlMs,
        ...(kind === "compareAndSet" && { expected: (request as CacheRequest | null)?.replaces ?? null }),
        ...(effect !== undefined && { effect }),
        ...(effect === "found" && { found }),
      };
      return { output: answer.result === "ok" ? outputOf(view) : null, ...view };
    },
    loads: () => loadLog.loads(),
  };
}

function kindOf({ f }: PlanOperation): OperationKind {
  return isApiOperation(f) ? "call" : (f as CacheOperation);
}

/** The output of the cache. */
function outputOf({ kind, value, effect, found = null }: RegisterView): Data {
  switch (kind) {
    case "get":
      return value;
    case "compareAndSet":
      return effect === "wrote" ? { isSet: true } : { isSet: false, value: found };
    case "touch":
      return effect === "touched";
    case "getOrLoad":
      return effect === "found" ? found : value;
    case "set":
    case "delete":
    case "call":
      return null;
  }
}
