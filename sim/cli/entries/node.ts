/**
 * Runs your own services, unchanged, on simulated machines (`cache-sim/node`): see
 * `docs/services/services.md`.
 */
export {
  defineSystem,
  type Environment,
  type Machine,
  type NamedMachine,
  type Restart,
  type ServiceCall,
  type ServiceInvariant,
  type ServiceOperation,
  type ServiceProgram,
  type ServiceRun,
  type ServiceSystem,
  type ServiceVariant,
} from "../../services/machine-file/service-system.ts";
export { program } from "../library/program-machine.ts";
export { cache, type CacheSettings } from "../library/cache-machine.ts";
export { objectsOf, s3 } from "../../services/backends/s3/s3-machine.ts";
export type {
  HttpMachine,
  S3Machine,
  S3Settings,
  SmtpMachine,
  SmtpSettings,
} from "../../services/backends/provider-machines.ts";
export type { Mail, S3Object } from "../../services/backends/store-access.ts";
export { mailsOf, smtp } from "../../services/backends/smtp/smtp-machine.ts";
export {
  mongodb,
  type MongodbMachine,
  type MongodbSettings,
} from "../../services/databases/mongodb/machine.ts";
export { mysql, type MysqlMachine, type MysqlSettings } from "../../services/databases/mysql/machine.ts";
export { documentsOf, replyOf, rowsOf } from "../../services/databases/final-state.ts";
export type { Effect } from "../../services/stores/effect.ts";
export { effectsOf } from "../../services/effects/effects-of.ts";
export type { Trouble } from "../../services/backends/trouble.ts";
export { http } from "../../services/backends/http/http-machine.ts";
export type {
  HttpCall,
  HttpSettings,
  HttpTls,
  HttpTrouble,
  WebhookOptions,
} from "../../services/backends/http/http-settings.ts";
export {
  postgres,
  type PostgresMachine,
  type PostgresSettings,
} from "../../services/databases/postgres/machine.ts";
export { redis, type RedisMachine, type RedisSettings } from "../../services/databases/redis/machine.ts";
export {
  type GeneratedOperations,
  openapi,
  type OpenapiCheck,
  type OpenapiSettings,
  recorded,
  type RecordedSettings,
  recordedTests,
  type RecordedTestsSettings,
  tests,
  type TestsSettings,
} from "../../services/workloads/declarations.ts";
export { parseEnvFile } from "../../engine/files/env-file.ts";
export { passwordLogin, type PasswordLoginSettings } from "../../services/workloads/password-login.ts";
export {
  graphql,
  type GraphqlSettings,
  trpc,
  type TrpcSettings,
} from "../../services/workloads/procedure-apis.ts";
export { routes, type Shape } from "../../services/workloads/route-table.ts";
export type { Setup, SetupProgram } from "../../services/backends/installed/setup.ts";
export type { Data, Operation } from "../../engine/contract/history.ts";
export type { Fact, LogLine } from "../../engine/contract/program-reports.ts";
export type { RunRecord } from "../../engine/contract/invariant.ts";
export type { OwnInvariant, OwnViolation } from "../../engine/contract/invariant-file.ts";
export type { Draw } from "../../engine/kernel/draw.ts";
