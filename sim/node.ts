/** Your own services, as you deploy them, on simulated machines (`cache-sim/node`): see `docs/simulator/services.md`. */
export {
  defineSystem,
  type Environment,
  type Machine,
  type NamedMachine,
  program,
  type Restart,
  type ServiceCall,
  type ServiceInvariant,
  type ServiceOperation,
  type ServiceProgram,
  type ServiceRun,
  type ServiceSystem,
  type ServiceVariant,
} from "./registry/services/service-system.ts";
export { cache, type CacheSettings } from "./cache/adapter/cache-machine.ts";
export {
  http,
  type HttpCall,
  type HttpMachine,
  type HttpSettings,
  type HttpTls,
  type HttpTrouble,
  type WebhookOptions,
} from "./backends/http/http-machine.ts";
export {
  postgres,
  type PostgresMachine,
  type PostgresSettings,
} from "./backends/postgres/postgres-machine.ts";
export type { Data, Operation } from "./contract/history.ts";
export type { Fact, LogLine } from "./contract/program-reports.ts";
export type { RunRecord } from "./contract/invariant.ts";
export type { OwnInvariant, OwnViolation } from "./contract/invariant-file.ts";
export type { Draw } from "./kernel/draw.ts";
