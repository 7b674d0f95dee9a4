/** Lists the routes that a recorded service has registered. */
import { watchFrameworks } from "../init/observe/frameworks.ts";
import type { Registered } from "../init/observe/registered.ts";
import { type WorkloadContext, WorkloadError } from "../workloads/generated-workload.ts";

const TIMEOUT_MS = 5000;

/**
 * Boots the system again to list its routes. Returns none if the framework is unknown or the system does not
 * start.
 */
export async function routesOf(context: WorkloadContext): Promise<Registered[]> {
  let frameworks: ReturnType<typeof watchFrameworks> | undefined;
  try {
    return await context.withoutFaults(
      context.variants[0],
      async (client) => {
        // Send one request first, since the routes of Hono and Next.js are known only after that.
        await client
          .fetch(`http://${context.machines[0]}:${context.port}/`, { signal: client.timeout(TIMEOUT_MS) })
          .catch(() => {});
        return frameworks?.routes() ?? [];
      },
      { start: (modules, file) => (frameworks = watchFrameworks(modules, file)).ready },
    );
  } catch (error) {
    if (error instanceof WorkloadError) return [];
    throw error;
  }
}
