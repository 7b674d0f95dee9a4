/** Pipelines under `multi-paxos`, in virtual time: they share round trips, and the clients of other nodes see their order. */
import { ms } from "@phyxius/clock";
import seedrandom from "seedrandom";
import { afterEach, describe, expect, test } from "vitest";
import { createCodec, type PolicyRequest } from "../../../src/index.ts";
import { type ServerOptions, startServer } from "../../../src/server/index.ts";
import { amount } from "../../support/depth.ts";
import { createMemoryInternet } from "../../support/memory-sockets.ts";
import { createCluster, type ManualCluster, type ManualOptions } from "../cluster.ts";

type Client = (...lines: readonly string[]) => Promise<string[]>;
/** After how many milliseconds each copy of a message arrives. */
type Delays = (message: PolicyRequest, to: string) => readonly number[];

const codec = createCodec({ frameBytesMax: 10_000_000 });
const KEYS = Array.from({ length: 8 }, (_, at) => `k${at}`);
let cluster: ManualCluster;
afterEach(() => cluster.stop());

/** Three nodes, of which n1 leads, and each has heard from it. */
async function start(options: ManualOptions & Pick<ServerOptions, "pipelineOrder"> = {}) {
  const { pipelineOrder, ...others } = { pipelineOrder: "batched" as const, ...options };
  const sent: PolicyRequest[] = [];
  const faults: { delays: Delays; edit: (message: PolicyRequest) => PolicyRequest; stallsRepair: boolean } = {
    stallsRepair: false,
    delays: () => [0],
    edit: (message) => message,
  };
  cluster = createCluster(3, {
    policy: "multi-paxos",
    latencyMs: 10,
    connect: (transport) => ({
      ...transport,
      send(to, frame) {
        const message = codec.decode(frame);
        if (faults.stallsRepair && (message.type === "tree" || message.type === "pull")) return;
        if (message.type !== "policy") return transport.send(to, frame);
        sent.push(message);
        const edited = faults.edit(message);
        const bytes = edited === message ? frame : codec.encode(edited);
        for (const delayMs of faults.delays(message, to)) {
          if (delayMs === 0) transport.send(to, bytes);
          else void cluster.clock.sleep(ms(delayMs)).then(() => transport.send(to, bytes));
        }
      },
    }),
    ...others,
  });
  const { clock } = cluster;
  const internet = createMemoryInternet(clock);
  for (const [at, name] of cluster.names.entries()) {
    const sockets = internet.machine(`10.0.0.${at + 1}`);
    await startServer({ cache: cluster.node(name), sockets, clock, port: 1, pipelineOrder });
  }

  async function connect(node: number): Promise<Client> {
    const connection = await cluster.await(
      internet.machine("10.0.0.9").connect({ host: `10.0.0.${node}`, port: 1 }),
    );
    const waiting: ((reply: string) => void)[] = [];
    connection.open({
      onBytes(bytes) {
        for (const line of Buffer.from(bytes).toString().split("\r\n"))
          if (!/^(\$\d+)?$/.test(line)) waiting.shift()?.(line);
      },
      onClose() {},
    });
    const client: Client = (...lines) => {
      connection.write(Buffer.from(lines.map((line) => `${line}\r\n`).join("")));
      return Promise.all(lines.map(() => new Promise<string>((resolve) => waiting.push(resolve))));
    };
    await cluster.await(client("GET first"));
    return client;
  }

  await cluster.await(cluster.node("n1").set("first", 0));
  const take = (kind: string): PolicyRequest[] => sent.splice(0).filter((each) => each.kind === kind);
  return { connect, faults, take };
}

async function readUntilAnswered(client: Client, key: string): Promise<string | undefined> {
  const [reply] = await client(`GET ${key}`);
  return reply?.startsWith("-") ? readUntilAnswered(client, key) : reply;
}

const sizesOf = (messages: readonly PolicyRequest[]): number[] =>
  messages.map(({ records = [] }) => records.length);

test.each([1, 2])("a pipeline of reads and writes through node %i is one append", async (node) => {
  const { connect, take } = await start();
  const client = await connect(node);
  await cluster.await(client("SET a 1", "SET b 2", "HSET h f 3"));
  await cluster.pass(50);
  take("append");
  const replies = await cluster.await(
    client("GET a", "INCR b", "SET c 4 EX 100", "INCR new", "DEL h", "GET x"),
  );
  expect(replies).toEqual(["1", ":3", "+OK", ":1", ":1", "$-1"]);
  expect(sizesOf(take("append")).filter((size) => size > 0)).toEqual([4, 4]);
});

test.each([
  { name: "by default, a failover keeps the order", pipelineOrder: undefined, last: "$-1" },
  { name: "with `batched`, a failover can show the last write alone", pipelineOrder: "batched", last: "new" },
] as const)("$name", async ({ pipelineOrder, last }) => {
  const { connect, faults } = await start({ pipelineOrder });
  const [writer, reader] = [await connect(1), await connect(3)];
  faults.stallsRepair = true;
  // Only n2 gets the append, and the leader is cut off before the answer.
  faults.delays = ({ kind }, to) => (kind === "append" && to === "n3" ? [] : [0]);
  const written = writer(...[...KEYS, "flag"].map((key) => `SET ${key} new`));
  await cluster.clock.flush();
  await cluster.pass(20);
  cluster.network.cut(["n1"], ["n2", "n3"]);
  faults.delays = () => [0];
  const flag = await cluster.await(readUntilAnswered(reader, "flag"));
  // The old leader gives up, or it would repeat the writes.
  await cluster.await(written);
  cluster.network.heal();
  cluster.network.cut(["n2"], ["n1", "n3"]);
  const earlier = await cluster.await(readUntilAnswered(reader, "k7"));
  expect({ flag, earlier }).toEqual({ flag: last, earlier: "$-1" });
});

test("with `serial`, each command has its own round trip", async () => {
  const { connect, take } = await start({ pipelineOrder: "serial" });
  const client = await connect(1);
  take("append");
  await cluster.await(client("SET a 1", "SET b 2"));
  expect(sizesOf(take("append"))).toEqual([1, 1, 1, 1]);
});

test("a leader of an earlier release gets one command at a time", async () => {
  const { connect, take, faults } = await start();
  faults.edit = (message) =>
    message.kind === "results"
      ? { ...message, body: { ...(message.body as object), takesBatches: null } }
      : message;
  const client = await connect(2);
  take("commands");
  expect(await cluster.await(client("SET a 1", "SET b 2"))).toEqual(["+OK", "+OK"]);
  expect(sizesOf(take("commands"))).toEqual([1, 1]);
});

test.each(["paxos", "multi-paxos"])("under %s, writes of one key share their round trips", async (policy) => {
  const { connect } = await start({ policy, pipelineOrder: undefined });
  const client = await connect(2);
  const { monoMs } = cluster.clock.now();
  const replies = await cluster.await(client(...Array<string>(50).fill("INCR n")));
  expect(replies).toEqual(Array.from({ length: 50 }, (_, at) => `:${at + 1}`));
  expect(cluster.clock.now().monoMs - monoMs).toBeLessThan(300);
});

test("a lease does not let a read overtake a write", async () => {
  const { connect } = await start({ policyOptions: { reads: "lease" } });
  const client = await connect(1);
  await cluster.await(client("SET second 0"));
  cluster.network.cut(["n1"], ["n2", "n3"]);
  const replies = await cluster.await(client("GET first", "SET a 1", "GET second"));
  expect(replies.map((reply) => reply.split(" ")[0])).toEqual(["0", "-UNCERTAIN", "-CLUSTERDOWN"]);
});

test("each command has its whole deadline when a batch is repeated one by one", async () => {
  const { connect, faults } = await start();
  const client = await connect(2);
  faults.delays = ({ body }) => ((body as { isBatch?: true }).isBatch ? [] : [0]);
  const lines = Array.from({ length: 60 }, (_, at) => `INCR n${at}`);
  expect(await cluster.await(client(...lines))).toEqual(lines.map(() => ":1"));
});

test("without a quorum, a batch fails after one deadline", async () => {
  const { connect } = await start();
  const client = await connect(1);
  cluster.network.cut(["n1"], ["n2", "n3"]);
  const { monoMs } = cluster.clock.now();
  const replies = await cluster.await(client("SET a 1", "GET b", "INCR c"));
  expect(replies.map((reply) => reply.split(" ")[0])).toEqual(["-UNCERTAIN", "-CLUSTERDOWN", "-UNCERTAIN"]);
  expect(cluster.clock.now().monoMs - monoMs).toBeLessThan(1100);
});

test("pipelines that arrive while a flush holds operations back have a deadline too", async () => {
  const { connect, faults } = await start();
  const flusher = await connect(1);
  const clients: Client[] = [];
  while (clients.length < 8) clients.push(await connect(2));
  await cluster.await(
    Promise.all(Array.from({ length: 600 }, (_, at) => cluster.node("n1").set(`f${at}`, 0))),
  );
  faults.delays = ({ kind }) => (kind === "commands" || kind === "pre-vote" ? [] : [0]);
  const flushed = flusher("FLUSHALL");
  const replies: Promise<string[]>[] = [];
  for (const [at, client] of clients.entries()) {
    replies.push(client(`SET a${at} 1`, `SET b${at} 1`));
    await cluster.pass(10);
  }
  expect(await cluster.await(flushed)).toEqual(["+OK"]);
  expect((await cluster.await(Promise.all(replies))).flat()).toEqual(
    Array<unknown>(16).fill(expect.stringMatching(/^-(UNCERTAIN|CLUSTERDOWN)/)),
  );
});

test("a read that is repeated does not show what happened after a later write", async () => {
  const { connect, faults } = await start();
  const [client, other] = [await connect(2), await connect(1)];
  faults.delays = ({ kind, body }) => (kind === "results" && (body as { isBatch?: true }).isBatch ? [] : [0]);
  const replies = client("GET first", "GET answer", "SET question 1");
  await cluster.pass(40);
  expect(await cluster.await(other("GET question", "SET answer 1"))).toEqual(["1", "+OK"]);
  expect(await cluster.await(replies)).toEqual([
    "0",
    expect.stringMatching(/^-CLUSTERDOWN.*read it again/),
    "+OK",
  ]);
});

const FAULTS: Record<string, (random: () => number, faults: { delays: Delays }) => Promise<void>> = {
  async "commands and results are lost, late and doubled"(random, faults) {
    const delayMs = (): number => (random() < 0.7 ? 0 : 1 + Math.floor(150 * random()));
    faults.delays = ({ kind }) =>
      kind === "commands" || kind === "results" ? [delayMs(), delayMs()].filter(() => random() < 0.7) : [0];
  },
  async "the leader crashes"(random, faults) {
    await cluster.pass(Math.floor(100 + 200 * random()));
    // Its last appends reach one follower.
    faults.delays = ({ kind }, to) => (kind === "append" && to === "n3" ? [] : [0]);
    await cluster.pass(Math.floor(30 * random()));
    cluster.crash("n1");
    faults.delays = () => [0];
  },
  async "the leader is cut off for a while"(random) {
    await cluster.pass(Math.floor(100 + 200 * random()));
    cluster.network.cut(["n1"], ["n2", "n3"]);
    await cluster.pass(Math.floor(300 + 500 * random()));
    cluster.network.heal();
  },
};

describe.each(Object.entries(FAULTS))("while %s", (_name, inject) => {
  const seeds = Array.from({ length: amount(4, 300) }, (_, seed) => seed);

  test.each(seeds)("no client sees a later write without the earlier ones, seed %i", async (seed) => {
    const random = seedrandom(String(seed));
    const { connect, faults } = await start();
    const [writer, rival] = [await connect(1 + (seed % 2)), await connect(3)];
    const readers = [await connect(2), await connect(3), await connect(3)];
    const untilMs = cluster.clock.now().monoMs + 1500;
    const goesOn = (): boolean => cluster.clock.now().monoMs < untilMs;
    const seen: number[][] = [];
    /** A write that fails has no order, so the last round that is judged is the one before it. */
    let rounds = 0;

    async function write(): Promise<void> {
      while (goesOn()) {
        const replies = await writer(
          ...KEYS.map((key) => (random() < 0.5 ? `INCR ${key}` : `SET ${key} ${rounds + 1}`)),
        );
        if (replies.some((reply) => reply.startsWith("-"))) return;
        rounds++;
        expect(replies.filter((reply) => reply !== "+OK" && reply !== `:${rounds}`)).toEqual([]);
      }
    }
    /** Changes versions and no values, so that the leader refuses some of the writer's commands. */
    async function disturb(): Promise<void> {
      while (goesOn()) {
        await rival(`EXPIRE ${KEYS[Math.floor(random() * KEYS.length)]} 1000`);
        await cluster.clock.sleep(ms(Math.floor(200 * random())));
      }
    }
    async function read(reader: Client): Promise<void> {
      while (goesOn()) {
        const replies = await reader(
          ...KEYS.filter(() => random() < 0.5)
            .map((key) => `GET ${key}`)
            .reverse(),
          "GET k0",
        );
        seen.push(replies.filter((reply) => !reply.startsWith("-")).map((reply) => Number(reply) || 0));
      }
    }
    const work = Promise.all([write(), disturb(), ...readers.map(read)]);
    await inject(random, faults);
    await cluster.await(work);
    expect(rounds).toBeGreaterThan(0);
    expect(
      seen.filter((row) => row.some((value, at) => value <= rounds && value > (row[at + 1] ?? value))),
    ).toEqual([]);
  });
});
