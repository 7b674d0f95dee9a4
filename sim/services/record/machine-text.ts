/**
 * Generates a recording's system definition. Its `forward` option keeps recorded addresses working, so no
 * config is parsed.
 */
import { groupBy } from "../../engine/kernel/collections.ts";
import { isRandom } from "../../engine/text/secret-names.ts";
import { NEEDS } from "../backends/needs.ts";
import { findPackage } from "../backends/optional-packages.ts";
import {
  block,
  Code,
  createFileWriter,
  keyOf,
  literal,
  quoted,
  secretReference,
  stemOf,
} from "../init/code-text.ts";
import { freeName, type Variables } from "../init/draft.ts";
import { namesOf } from "../init/project/starts.ts";
import { isInside, join, resolve } from "../nodejs/host/paths.ts";
import { isLoopback, plainHost } from "../nodejs/net/addressing.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import { mapFields } from "../workloads/openapi/json.ts";
import type { RecordedProgram } from "./programs.ts";
import { FILES, folderOf, type ServiceRecording, TESTS } from "./recording.ts";
import { addressOf, type Peer, serverKey } from "../databases/live/peer.ts";
import { storeMachineOf } from "./stores/store-machine.ts";
import { withoutTls } from "./stores/without-tls.ts";
import { usualPort } from "../init/kinds.ts";

export interface MachineTextInputs {
  readonly root: string;
  /** The paths of the machine file and the other files to commit, relative to `root`. */
  readonly file: string;
  readonly requestsFile: string;
  readonly providersFile: string;
  /** The origins that appear in the provider file. */
  readonly origins: readonly string[];
  /** The names of the variables that the requests need. */
  readonly variables: readonly string[];
  /** Whether a string already appears in files tracked by git, so that it is safe to write out. */
  readonly isPublic: (text: string) => boolean;
}

export interface MachineText {
  readonly text: string;
  /** `text` without the parts that a later recording is allowed to update in an existing file. */
  readonly fixedText: string;
  /** The secret values that the text refers to by name, for `keepSecrets` to store. */
  readonly secrets: Variables;
  /** Each program's environment variables, keyed by the env file path used in the text. */
  readonly envFiles: ReadonlyMap<string, Readonly<Variables>>;
  readonly summary: readonly string[];
  readonly notes: readonly string[];
}

interface Backend {
  readonly name: string;
  readonly call: string;
  readonly options: object;
  /** Maps each address at which programs reached this backend to its port in the simulator. */
  readonly ports: Map<string, number>;
}

const plainAddress = (peer: Pick<Peer, "host" | "port" | "path">): string =>
  addressOf({ ...peer, host: plainHost(peer.host) });
const isHostName = (host: string): boolean =>
  !isLoopback(host) && freeName(host, []) === host && host.includes(".");

function backendsOf(
  { programs, copies, tests, late = [] }: ServiceRecording,
  inputs: MachineTextInputs,
  taken: { name: string }[],
  notes: string[],
): Backend[] {
  const backends: Backend[] = [];
  const reached = tests?.reached ?? [];
  function add(wanted: string, backend: Omit<Backend, "name">): void {
    backends.push({ name: freeName(wanted, [...taken, ...backends]), ...backend });
  }
  for (const same of groupBy(copies, ({ peer }) => serverKey(peer)).values()) {
    const machine = storeMachineOf(
      same.map(({ peer, file }) => ({ peer, file: `${folderOf(inputs.file)}/${file}` })),
    );
    const ports = new Map(machine.addresses.map((address) => [address, machine.port]));
    // Disable MongoDB's TTL expiry: its clock is not reset for each restored state, so it would delete
    // earlier tests' fixtures.
    const config = tests && machine.call === "mongodb" && { config: { ttlMonitorEnabled: "false" } };
    add(same[0].peer.protocol, {
      call: machine.call,
      options: { ...machine.options, ...config },
      ports,
    });
    notes.push(...machine.notes);
  }
  const peers = programs.flatMap((program) => program.peers);
  const mail = [
    ...peers.filter(({ protocol }) => protocol === "smtp"),
    ...reached.flatMap((each) => (each.kind === "smtp" ? { ...each, isTls: each.port === 465 } : [])),
  ];
  const missing = NEEDS.smtp.packages.filter(
    (each) => findPackage(each, join(inputs.root, inputs.file)) === null,
  );
  if (mail.length > 0 && missing.length > 0)
    notes.push(
      `the service sends mail. For a mail server: npm install --save-dev ${missing.join(" ")}, and then npx cache-sim record`,
    );
  else if (mail.length > 0)
    add("mail", {
      call: "smtp",
      options: {},
      ports: new Map(mail.map((peer) => [plainAddress(peer), peer.isTls ? 465 : 25])),
    });
  for (const origin of inputs.origins) {
    const { hostname, port, protocol } = new URL(origin);
    const own = protocol === "https:" ? 443 : 80;
    add(isHostName(hostname) ? hostname : "provider", {
      call: "http",
      options: { recorded: `./${inputs.providersFile}`, origin },
      ports: new Map([[`${plainHost(hostname)}:${port || own}`, own]]),
    });
  }
  for (const { kind, ...target } of [...reached, ...late]) {
    const [address, { host, port }] = [plainAddress(target), target];
    if (kind === undefined || kind === "smtp" || backends.some(({ ports }) => ports.has(address))) continue;
    const store = kind === "http" ? undefined : backends.find(({ call }) => call === kind);
    if (store !== undefined) store.ports.set(address, usualPort(kind));
    else if (kind === "redis")
      add(kind, { call: kind, options: { fallback: true }, ports: new Map([[address, usualPort(kind)]]) });
    else if (kind === "http") {
      const routes = { "*": new Code("() => ({ id: crypto.randomUUID() })") };
      add(isHostName(host) ? host : "provider", {
        call: kind,
        options: { routes },
        ports: new Map([[address, port === 443 ? 443 : 80]]),
      });
      notes.push(
        `the tests mock ${address}, so its stub responds to each call with only an id: give it the routes that the service needs`,
      );
    } else
      notes.push(
        `the tests mock ${address}, and no machine simulates it: add ${kind}() and forward that address to it`,
      );
  }
  const isKnown = (peer: Peer): boolean =>
    backends.some(({ ports }) => ports.has(plainAddress(peer)) || ports.has(addressOf(peer))) ||
    (isLoopback(peer.host) && programs.some(({ ports }) => ports.includes(peer.port)));
  const unknown = peers.filter(
    (peer) => peer.protocol === "unknown" && peer.path === undefined && !isKnown(peer),
  );
  notes.push(
    ...noteOf("these addresses are not simulated, since their protocol is not known", [
      ...new Set(unknown.map(addressOf)),
    ]),
  );
  return backends;
}

type NamedProgram = RecordedProgram & { readonly name: string };

function namePrograms(recording: ServiceRecording, { root, file }: MachineTextInputs): NamedProgram[] {
  const named: NamedProgram[] = [];
  for (const program of recording.programs) {
    const names = namesOf(
      { launch: { program: resolve(root, program.entry) }, folder: resolve(root, program.cwd) },
      root,
    );
    const wanted =
      named.length === 0
        ? stemOf(file)
            .replaceAll(".", "-")
            .replace(recording.tests ? /-tests$/ : /^/, "")
        : names.find((each) => !named.some(({ name }) => name === each));
    named.push({ ...program, name: freeName(wanted ?? "worker", named) });
  }
  return named;
}

function forwardOf(
  { name, peers }: NamedProgram,
  named: readonly NamedProgram[],
  backends: readonly Backend[],
): Variables {
  const called = named.filter((other) => other.name !== name);
  const own = peers.flatMap(({ host, port }) => {
    const other = isLoopback(host) ? called.find(({ ports }) => ports.includes(port)) : undefined;
    return other === undefined ? [] : [[`localhost:${port}`, `${other.name}:${port}`]];
  });
  // Forward to all backends, since a program may use one in the simulator that it did not use during the
  // recording.
  const others = backends.flatMap((backend) =>
    [...backend.ports].map(([from, port]) => [from, `${backend.name}:${port}`]),
  );
  return Object.fromEntries([...others, ...own].filter(([from, to]) => from !== to)) as Variables;
}

export function machineTextOf(recording: ServiceRecording, inputs: MachineTextInputs): MachineText {
  const { root, file, isPublic } = inputs;
  const secrets: Variables = {};
  const notes: string[] = [];
  const named = namePrograms(recording, inputs);

  const backends = backendsOf(recording, inputs, named, notes);
  const envFileOf = (name: string): string => `${folderOf(file)}/${name}.env`;

  function refer(wanted: string, value: string): string {
    const name = wanted.toUpperCase().replaceAll(/\W+/g, "_");
    secrets[name] = value;
    return secretReference(name);
  }

  /** Returns the options of `program()`. With `isFixed`, omits those that a new recording may change. */
  function settingsOf(program: NamedProgram, isFixed: boolean): object {
    const { name, cwd, nodeOptions, ports } = program;
    const args = program.args.map((word, at) =>
      isPublic(word) ? word : refer(`${name}_argument_${at + 1}`, word),
    );
    const forward = forwardOf(program, named, backends);
    const commands = Object.entries(program.commands)
      .filter(([line]) => line.split(/\s+/).every(isPublic))
      .map(([line, output], at) => [
        line,
        output.trim() === "" ? output : refer(`${name}_output_${at + 1}`, output),
      ]);
    return {
      cwd,
      ...(args.length > 0 && { args }),
      envFile: envFileOf(name),
      ...(nodeOptions !== "" && { env: { NODE_OPTIONS: nodeOptions } }),
      ...((ports.length > 0 || recording.tests !== undefined) && { expose: true }),
      ...(!isFixed && {
        files: `${folderOf(file)}/${FILES}`,
        ...(Object.keys(forward).length > 0 && { forward }),
        ...(commands.length > 0 && { commands: Object.fromEntries(commands) as Variables }),
      }),
    };
  }

  function textOf(isFixed: boolean): string {
    const { call, textOf: withFields } = createFileWriter(file, "a run of npx cache-sim record");
    const machines = [
      ...named.map(
        (each) =>
          `${keyOf(each.name)}: ${call("program", quoted(each.entry), literal(settingsOf(each, isFixed)))}`,
      ),
      ...(isFixed ? [] : backends).map(
        (each) => `${keyOf(each.name)}: ${call(each.call, literal(each.options))}`,
      ),
    ];
    const variables = Object.fromEntries(inputs.variables.map((name) => [name, secretReference(name)]));
    const options = isFixed
      ? {}
      : { port: recording.port, ...(inputs.variables.length > 0 && { variables }) };
    // Round up to a whole second, so that the copied data predates the start of the run.
    const startsAt = new Date(Math.ceil(recording.startsAtMs / 1000) * 1000)
      .toISOString()
      .replace(".000", "");
    return withFields([
      ...(isFixed ? [] : [`startsAt: ${quoted(startsAt)}`]),
      `machines: ${block(machines)}`,
      recording.tests === undefined
        ? `operations: ${call("recorded", quoted(`./${inputs.requestsFile}`), literal(options))}`
        : `operations: ${call("recordedTests", quoted(`${folderOf(file)}/${TESTS}`))}`,
    ]);
  }

  return {
    text: textOf(false),
    fixedText: textOf(true),
    secrets,
    envFiles: new Map(
      named.map(({ name, variables }) => [
        envFileOf(name),
        mapFields(variables, (value) => withoutTls(String(value))),
      ]),
    ),
    summary: [
      ...named.map(({ name, entry }) => `${name} (${entry})`),
      ...backends.map(({ name, call }) => (name === call ? name : `${name} (${call})`)),
    ],
    notes: [...notes, ...adviceOf(root, named, backends)],
  };
}

/** Lists what the user should check or do before committing and running the machine file. */
function adviceOf(
  root: string,
  programs: readonly NamedProgram[],
  backends: ReturnType<typeof backendsOf>,
): string[] {
  const entries = programs.map(({ entry }) => entry);
  return [
    ...noteOf(
      "check these host names before you commit the generated files, since they may contain a key or an account id",
      [...new Set(backends.flatMap(({ ports }) => [...ports.keys()]))].filter(isRandom),
    ),
    ...noteOf(
      "these paths are outside of this folder, so another checkout needs them at the same place",
      entries.filter((entry) => entry.startsWith(".") && !isInside(root, resolve(root, entry))),
    ),
    ...(entries.includes("next") ? ["the simulator runs the build of Next.js, so run next build first"] : []),
  ];
}
