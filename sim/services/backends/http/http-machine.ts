/**
 * A mock of a third-party HTTP service, such as a payment provider, defined by its routes and its failure
 * rates.
 */
import type { Program } from "../../nodejs/program/program.ts";
import { identityFor } from "../../nodejs/tls/public-authority.ts";
import { loadBackendProgram, type BackendMachine } from "../backend-machine.ts";
import type { HttpMachine } from "../provider-machines.ts";
import type { RouteAccess } from "../store-access.ts";
import type { RecordedProvider } from "./recorded-provider.ts";
import type { serve } from "./http-server.ts";
import type { HttpSettings } from "./http-settings.ts";

/**
 * Defines a mock third-party service. Faults can disconnect it but never crash it. The `trouble` setting
 * controls its failures.
 */
export function http<State = undefined>(settings: HttpSettings<State>): HttpMachine {
  return { http: settings };
}

/**
 * @param definition the machine file, which must also run on this machine because it contains the route
 * handlers
 * @param names additional host names for the TLS certificate
 */
export async function loadHttp(
  definition: Program,
  service: string,
  names: readonly string[] = [],
  createProvider?: () => RecordedProvider,
): Promise<BackendMachine> {
  const server = await loadBackendProgram("http-server");
  const identity = identityFor(service, names);
  return ({ isTroubled, takeRefusal, watchRoute }) => {
    const recorded = createProvider?.();
    const store: RouteAccess = { kind: "http", state: undefined, watch: null, recorded };
    return {
      file: definition.file,
      store,
      async start(modules) {
        const { system } = (await definition.start(modules)) as {
          readonly system: { readonly machines: Readonly<Record<string, HttpMachine>> };
        };
        const module = (await server.start(modules)) as { readonly serve: typeof serve };
        module.serve((system.machines[service] as HttpMachine).http, {
          isTroubled,
          identity,
          store,
          recorded,
          takeRefusal,
          watchRoute: watchRoute?.bind(null, service),
        });
        return module;
      },
    };
  };
}
