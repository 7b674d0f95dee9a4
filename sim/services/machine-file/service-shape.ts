/** Validates the `system` that a machine file exports. */
import { z } from "zod";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import type { NamedMachine, ServiceSystem } from "./service-system.ts";
import { didYouMean, suggest } from "../../engine/text/suggest.ts";
import { progressShape } from "../../engine/registry/custom/own-system-shape.ts";
import { EXPECTED_START, wallStartOf } from "../nodejs/time/wall-start.ts";
import { CHECK_NAMES } from "../calls/checks/check-levels.ts";
import { aFunction } from "../../engine/contract/module-shape.ts";

/** Reserved host names, which already have a meaning in the simulated network. */
const TAKEN: readonly string[] = [CLIENTS, "cluster", "localhost"];
const MACHINES_MAX = 100;
/** Plans allow names of up to 64 characters, and a service's machines need space for a numeric suffix. */
const HOST_LENGTH_MAX = 60;

/**
 * The last label of a host name must start with a letter, so that it cannot be mistaken for an IP address.
 */
const HOST_NAME = /^(?:[a-z0-9][a-z0-9-]*\.)*[a-z][a-z0-9-]*$/;
const hostName = z
  .string()
  .max(HOST_LENGTH_MAX, `expected a name of at most ${HOST_LENGTH_MAX} letters`)
  .regex(HOST_NAME, "expected the name of a host: lowercase letters, digits, '-' and '.'")
  .refine((name) => !TAKEN.includes(name), `expected a name other than ${TAKEN.join(", ")}`);

const variable = z.union([z.string(), z.number(), z.boolean()], {
  error: ({ input }) =>
    input === undefined
      ? "it is undefined: set it where the machine file reads it from. Read an env file with parseEnvFile of cache-sim/node, since parseEnv of Node.js misses variables in UTF-16 or after a byte order mark"
      : "expected a string, a number or a boolean",
});
const environment = z.record(z.string(), variable);

const forwarded = z
  .string()
  .regex(
    /^(?:[^\s/]+:\d{1,5}|\/.+)$/,
    'expected a host and a port, such as "db:5432", or the path of a socket',
  );
const hostPort = z.string().regex(/^[^\s/]+:\d{1,5}$/, 'expected a host and a port, such as "db:5432"');

const announcement = z.partialRecord(z.enum(["log", "fact"]), z.string().min(1));
const strings = z.array(z.string()).optional();
const count = z.int().min(1).max(MACHINES_MAX).optional();

const path = z.string().min(1).max(1024);

const stepSchema = z.strictObject(
  {
    program: path,
    args: strings,
    stdin: strings,
    env: environment.optional(),
    envFile: z.union([z.string(), z.array(z.string())], "expected a path, or a list of paths").optional(),
    cwd: path.optional(),
  },
  { error: ({ code }) => (code === "invalid_type" ? 'expected program("./migrate.ts")' : undefined) },
);

const programSchema = z.strictObject(
  {
    ...stepSchema.omit({ stdin: true }).shape,
    count,
    forward: z.record(forwarded, hostPort).optional(),
    expose: z.boolean().optional(),
    start: z.string('expected the name of an exported function, such as "start"').min(1).optional(),
    before: z.array(stepSchema).optional(),
    setup: z.array(stepSchema).optional(),
    folders: z.array(path).optional(),
    files: path.optional(),
    commands: z.record(z.string().min(1), z.string()).optional(),
    replace: z.record(z.string().min(1), z.string().min(1)).optional(),
    restart: z.enum(["always", "on-failure", "no"]).optional(),
  },
  { error: ({ code }) => (code === "invalid_type" ? 'expected program("./server.ts")' : undefined) },
);

const setupProgram = programSchema
  .omit({
    count: true,
    restart: true,
    start: true,
    before: true,
    setup: true,
    folders: true,
    files: true,
    commands: true,
  })
  .extend({ real: z.boolean().optional(), stdin: stepSchema.shape.stdin })
  .refine(
    ({ real, forward }) => real !== true || forward === undefined,
    "forward does not apply to a real process",
  );

/** The options that all installed database servers accept. */
const installed = {
  data: z
    .union([z.string().min(1), z.array(z.string().min(1))], "expected a path, or a list of paths")
    .optional(),
  config: z
    .record(
      z.string().regex(/^\w[\w.-]*$/, "expected the name of a setting"),
      z.union(
        [z.string().regex(/^\P{Cc}*$/u, "expected one line"), z.number()],
        "expected a string or a number",
      ),
    )
    .optional(),
  setup: z.preprocess((value) => [value].flat(), z.array(setupProgram)).optional(),
};

const share = z.number().min(0).max(1).optional();
const millis = z.number().min(0);
const pem = z.custom((value) => /^-----BEGIN /m.test(textOf(value)));

function textOf(value: unknown): string {
  return value instanceof Uint8Array ? Buffer.from(value).toString("latin1") : String(value);
}

const trouble = z
  .strictObject({ busy: share, broken: share, slow: share, lost: share })
  .superRefine(({ busy = 0, broken = 0, slow = 0, lost = 0 }, context) => {
    // Round the sum, because in floating point 0.2 + 0.4 + 0.3 + 0.1 is slightly more than 1.
    const sum = Number((busy + broken + slow + lost).toFixed(12));
    if (sum <= 1) return;
    const message = `expected at most 1 for busy, broken, slow and lost together, got ${sum}: a request gets at most one of these faults, so lower the probabilities`;
    context.addIssue({ code: "custom", message });
  });

const provider = {
  delayMs: z.tuple([millis, millis]).optional(),
  trouble: trouble.optional(),
  port: z.int().min(1).max(65_535).optional(),
};

const bucket = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/,
    "expected the name of a bucket: 3 to 63 lowercase letters, digits, '-' and '.'",
  );

/** The settings schema of each kind of backend, keyed by the property that its helper function returns. */
const BACKENDS = {
  mysql: z.strictObject({
    schema: z.string().optional(),
    database: z.string().min(1).max(64).optional(),
    ...installed,
  }),
  mongodb: z.strictObject({
    users: z.record(z.string(), z.string()).optional(),
    replicaSet: z
      .string()
      .regex(/^[\w-]+$/, 'expected a name, such as "rs0"')
      .optional(),
    ...installed,
  }),
  s3: z.strictObject({ ...provider, buckets: z.array(bucket).optional() }),
  smtp: z.strictObject({ ...provider, mailboxPort: provider.port }),
  http: z
    .strictObject({
      state: aFunction.optional(),
      routes: z
        .record(
          z
            .string()
            .regex(
              /^(?:[A-Z]+ \/\S*|\*)$/,
              'expected a method and a path, such as "POST /charges"; write a space in the path as %20',
            ),
          aFunction,
        )
        .optional(),
      recorded: path.optional(),
      origin: z.url('expected a URL, such as "https://api.stripe.com"').optional(),
      ...provider,
      trouble: trouble.safeExtend({ repeated: share }).optional(),
      tls: z
        .union(
          [
            z.boolean(),
            z.strictObject({ key: pem, cert: pem, ca: pem.optional() }),
            z.strictObject({ ca: pem }),
          ],
          "expected true, false, { key, cert } or { ca }, with the contents of PEM files, as readFileSync returns them",
        )
        .optional(),
    })
    .refine(({ routes, recorded }) => (routes ?? recorded) !== undefined, {
      path: ["routes"],
      error: "expected routes, or recorded",
    })
    .refine(
      ({ origin, recorded }) => origin === undefined || recorded !== undefined,
      "the option origin requires the option recorded",
    ),
  postgres: z
    .strictObject({
      schema: z.string().optional(),
      server: z.enum(["installed", "pglite"]).optional(),
      fallback: z.boolean().optional(),
      connectionsMax: z.int().min(1).max(10_000).optional(),
      ...installed,
    })
    .refine(
      ({ server, config, setup }) =>
        server !== "pglite" || (config === undefined && !setup?.some(({ real }) => real)),
      'config, and a setup with real: true, need the installed server: remove server: "pglite"',
    ),
  redis: z
    .strictObject({
      persistence: z.enum(["none", "rdb", "everysec", "always"]).optional(),
      fallback: z.boolean().optional(),
      replica: z.boolean().optional(),
      failoverMs: z.number().min(10).optional(),
      password: z
        .string()
        .regex(/^\P{Cc}+$/u, "expected one line")
        .optional(),
      ...installed,
    })
    .refine(
      ({ replica, failoverMs }) => replica === true || failoverMs === undefined,
      "failoverMs needs replica: true",
    ),
};

const machineSchema = z.unknown().superRefine((value, context) => {
  const has = (name: string): boolean => typeof value === "object" && value !== null && name in value;
  const kind = (Object.keys(BACKENDS) as (keyof typeof BACKENDS)[]).find(has);
  const schema = kind === undefined ? programSchema : z.strictObject({ [kind]: BACKENDS[kind] });
  const checked = has("named") ? (value as NamedMachine).named("machine") : value;
  for (const issue of schema.safeParse(checked).error?.issues ?? []) {
    const message = (issue.code === "invalid_key" ? issue.issues[0]?.message : undefined) ?? issue.message;
    context.addIssue({ code: "custom", message, path: [...issue.path] });
  }
});

/** The options with which each search can be told to overlook a finding or a table. */
const exceptions = { accept: strings, ignore: strings };

const systemSchema = z.looseObject({
  machines: z
    .record(hostName, machineSchema)
    .refine((machines) => Object.keys(machines).length > 0, "expected at least one machine"),
  operations: z
    .object({
      $openapi: z.looseObject({}).optional(),
      $tests: z.looseObject({}).optional(),
      $recordedTests: z.looseObject({}).optional(),
      $recorded: z.looseObject({}).optional(),
    })
    .catchall(z.looseObject({ run: aFunction })),
  checks: z
    .record(
      z
        .string()
        .refine(
          (name) => CHECK_NAMES.some((each) => each === name),
          `expected one of ${CHECK_NAMES.join(", ")}`,
        ),
      z.enum(["warn", "fail", "off"]),
    )
    .optional(),
  races: z
    .strictObject({ ...exceptions, compare: strings, setup: strings, users: z.literal([1, 2]).optional() })
    .optional(),
  partialFailures: z
    .strictObject({
      ...exceptions,
      compare: strings,
      webhooks: strings,
      critical: strings,
      settleMs: z.number().min(1000).max(3_600_000).optional(),
    })
    .optional(),
  scaleOut: z
    .strictObject({ ...exceptions, settleMs: z.number().min(1000).max(86_400_000).optional() })
    .optional(),
  recordsCalls: z.boolean().optional(),
  recordsEffects: z.boolean().optional(),
  clientsWait: z.boolean().optional(),
  clockDriftPpm: z.int().min(0).max(200_000).optional(),
  startsAt: z.custom((value) => wallStartOf(value) !== undefined, EXPECTED_START).optional(),
  isReadOnly: z.boolean().optional(),
  workingWrites: z.int().min(0).optional(),
  searchedWrites: z.int().min(0).optional(),
  progress: progressShape.optional(),
  leader: z.union([z.literal(false), announcement], "expected { log }, { fact } or false").optional(),
  survives: z.array(z.literal("disk-loss")).optional(),
  variants: z.record(z.string(), z.looseObject({ env: environment.optional() })).optional(),
  invariants: z
    .record(z.string(), z.union([aFunction, z.looseObject({ check: aFunction })], "expected a function"))
    .optional(),
});

/**
 * The user's own checks need the history of a whole run, and the searches roll state back between requests.
 */
function rejectUnusedChecks(file: string, { operations, invariants, model, isolation }: ServiceSystem): void {
  if (!("$recordedTests" in operations)) return;
  const own = { invariants: Object.keys(invariants ?? {})[0], model, isolation };
  const [field] = Object.entries(own).find(([, value]) => value !== undefined) ?? [];
  if (field === undefined) return;
  throw new SystemFileError(
    `${file}: system.${field}: this would never be checked, because recordedTests() runs only the searches, which restore stored state between requests. Move it to another machine file with other operations, such as recorded(), routes() or your own`,
  );
}

/** Returns the module's validated `system` export. @throws SystemFileError if it is missing or invalid */
export function servicesOf(file: string, module: object): ServiceSystem {
  if (!("system" in module)) {
    throw new SystemFileError(
      `${file}: it exports no system: write "export const system = defineSystem({ ... })"`,
    );
  }
  const checked = systemSchema.safeParse(module.system);
  if (checked.success) {
    // Unknown fields are allowed, but reject likely typos of these names, which would silently weaken the
    // checks.
    const missing = [
      "checks",
      "clockDriftPpm",
      "invariants",
      "partialFailures",
      "races",
      "scaleOut",
      "startsAt",
      "variants",
      "workingWrites",
      "searchedWrites",
    ].filter((name) => !(name in checked.data));
    const slip = Object.keys(checked.data).find(
      (name) => !(name in systemSchema.shape) && suggest(name, missing) !== undefined,
    );
    if (slip !== undefined)
      throw new SystemFileError(`${file}: system.${slip}: unknown field${didYouMean(slip, missing)}`);
    rejectUnusedChecks(file, module.system as ServiceSystem);
    return module.system as ServiceSystem;
  }
  const [issue] = checked.error.issues;
  const key = issue?.code === "invalid_key" ? issue.issues[0]?.message : undefined;
  const where = ["system", ...(issue?.path ?? [])].map(String).join(".");
  throw new SystemFileError(`${file}: ${where}: ${key ?? issue?.message ?? "expected a system"}`);
}
