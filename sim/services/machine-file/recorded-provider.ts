import type { HttpSettings } from "../backends/http/http-settings.ts";
import type { RecordedProvider } from "../backends/http/recorded-provider.ts";

/**
 * Loads an HTTP provider's recorded responses, if it has any. @param file the machine file's absolute
 * path @throws BackendError
 */
export async function loadProvider(
  file: string,
  host: string,
  { recorded, origin }: HttpSettings,
): Promise<(() => RecordedProvider) | undefined> {
  if (recorded === undefined) return undefined;
  const { readProvider } = await import("../workloads/recorded/providers/read-providers.ts");
  const { providerOf } = await import("../workloads/recorded/providers/answer-calls.ts");
  return providerOf(readProvider(file, { recorded, origin, host }));
}
