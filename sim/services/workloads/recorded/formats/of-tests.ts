/** Runs existing tests once in the simulator, and records the requests that they send to the service. */
import { onceWithoutFaults, type WorkloadContext } from "../../generated-workload.ts";
import { firstRun, TIMEOUT_MS } from "../../tests/judge-tests.ts";
import { testFilesOf } from "../../tests/load-tests.ts";
import type { RecordedRequest } from "./recorded-request.ts";

/** @param settings the options passed to `tests()` @throws WorkloadError or ProgramError */
export function requestsOfTests(settings: unknown, context: WorkloadContext): Promise<RecordedRequest[]> {
  const { files, targetOf } = testFilesOf(settings, context);
  const [variant] = context.variants;
  return onceWithoutFaults(context, variant, { key: ["requests of tests", files] }, async (client) => {
    const requests: RecordedRequest[] = [];
    const onExchange = (request: RecordedRequest): void => void requests.push(request);
    for (const file of files)
      await firstRun(client, file, {
        ...targetOf(variant, context.machines[0]),
        timeoutMs: TIMEOUT_MS,
        onExchange,
      });
    return requests;
  });
}
