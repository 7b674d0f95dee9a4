/** The entry point of one server process in a calibration. It exits when its parent does. */
import process from "node:process";
import { createSystemClock } from "@phyxius/clock";
import { NO_HOOKS } from "../../../src/base/hooks.ts";
import { joinCluster } from "../../../src/cluster/join-cluster.ts";
import { Mesh } from "../../../src/cluster/mesh.ts";
import { LIMITS } from "../../../src/command/node-options.ts";
import {
  type Cache,
  createFileDisk,
  openCache,
  policies,
  type Policy,
  type Transport,
} from "../../../src/index.ts";
import { createNodeSockets, startServer } from "../../../src/server/index.ts";
import { WIRE_VERSION } from "../../../src/wire/codec.ts";
import { parseSubject, subjectBaseName } from "../../engine/contract/subject-text.ts";
import { FRAME_BYTES_MAX } from "../adapter/cache-frames.ts";
import { type Metered, TurnMeter } from "./turn-meter.ts";
import { messageOf } from "../../../src/base/errors.ts";

export interface NodeSettings {
  readonly policy: string;
  readonly ports: readonly number[];
  /** This node's index in `ports`. */
  readonly place: number;
  readonly clientPort: number;
  /** The folder of the node's write-ahead log, or null if it has none. */
  readonly folder: string | null;
  readonly isMetered: boolean;
  readonly secret: string;
}

/** Requests from the parent process. The node replies to each, and sends "ready" once at startup. */
export type ToNode = "reset" | "result";
export type FromNode = "ready" | "reset" | Metered;

const HOST = "127.0.0.1";
const clock = createSystemClock({ standsStill: true });
const sockets = createNodeSockets();

async function policyNamed(name: string): Promise<Policy> {
  const shipped = policies.find((policy) => policy.name === name);
  if (shipped !== undefined) return shipped;
  const { loadSubjectModule } = await import("../../engine/registry/load-module.ts");
  const module: { policy?: Policy; default?: Policy } = await loadSubjectModule(name);
  return (module.policy ?? module.default) as Policy;
}

/**
 * Creates a transport for a cluster with fixed members. Unlike `joinCluster`, this works with every policy.
 */
async function fixedTransport({ ports, place, secret }: NodeSettings): Promise<Transport> {
  const names = ports.map((_, index) => `n${index + 1}`);
  const [self, port] = [names[place] as string, ports[place] as number];
  let receive: Parameters<Transport["onFrame"]>[0] = () => {};
  const ignore = (): void => {};
  const mesh = new Mesh(
    {
      sockets,
      clock,
      random: Math.random,
      secret,
      self: {
        cluster: "calibration",
        name: self,
        life: 1,
        address: { host: HOST, port },
        wire: [WIRE_VERSION, WIRE_VERSION],
      },
      given: ports.toSpliced(place, 1).map((other) => ({ host: HOST, port: other })),
      frameBytesMax: FRAME_BYTES_MAX,
      clockSkewMsMax: Infinity,
    },
    {
      onMessage: (from, frame) => receive(from, frame),
      onNotice: ignore,
      onLinked: ignore,
      onUnlinked: ignore,
      onGone: ignore,
      onProblem: ignore,
      onCalls: ignore,
    },
  );
  await sockets.listen({ host: HOST, port }, (connection) => mesh.accept(connection));
  return {
    self,
    peers: names.toSpliced(place, 1),
    send: (to, frame) => mesh.send(to, frame),
    onFrame: (callback) => void (receive = callback),
    onReset: ignore,
  };
}

/**
 * Starts the node. Without a meter, it starts exactly as in the `phyxius-cache` server, if the server
 * supports the policy.
 */
async function startCache(settings: NodeSettings, meter: TurnMeter | null): Promise<Cache> {
  const { ports, place, folder, secret } = settings;
  const policy = await policyNamed(subjectBaseName(settings.policy));
  const policyOptions = parseSubject(settings.policy, policy.parameters)?.parameters;
  const common = { policy, policyOptions, clock, limits: LIMITS, replication: ports.length };
  if (meter === null && policy.hasFixedOwners) {
    const members = ports.map((port) => `${HOST}:${port}`);
    const own = { listen: members[place] as string, members, expect: ports.length, secret, onProblem() {} };
    return joinCluster({ ...common, ...own, folder: folder ?? undefined });
  }
  return openCache({
    ...common,
    transport: await fixedTransport(settings),
    start: "new",
    ...(meter !== null && { hooks: { ...NO_HOOKS, wireFormats: meter.wireFormats() } }),
    ...(folder !== null && { durability: "journal", disk: meter?.disk(folder) ?? createFileDisk(folder) }),
  });
}

async function serve(settings: NodeSettings): Promise<void> {
  const reply = (message: FromNode): void => void process.send?.(message);
  const meter = settings.isMetered ? new TurnMeter() : null;
  meter?.watchSockets(settings.clientPort);
  const cache = await startCache(settings, meter);
  await startServer({ cache, sockets, host: HOST, port: settings.clientPort });
  process.on("message", (request: ToNode) => {
    if (request === "reset") meter?.reset();
    reply(request === "result" && meter !== null ? meter.result() : "reset");
  });
  reply("ready");
}

process.on("disconnect", () => process.exit());
process.once("message", (settings: NodeSettings) => {
  serve(settings).catch((error: unknown) => {
    process.stderr.write(`${messageOf(error)}\n`, () => process.exit(1));
  });
});
