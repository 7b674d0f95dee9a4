/**
 * What the simulator predicts for some policies, beside three real server processes. The costs come from `quorum` alone, with all
 * clients on one node. No figure of a predicted policy goes into them. Needs Linux and Debian's redis-tools.
 *
 *     npm run bench -- reality [POLICY...]
 */
import assert from "node:assert/strict";
import { availableParallelism, loadavg } from "node:os";
import { type Costs, predict } from "./reality/predict.ts";
import { type Load, measure, type Result, VALUE_BYTES, withClusters } from "./reality/real-cluster.ts";

type Print = (line?: string) => void;

const CALIBRATED = "quorum";
const PREDICTED = ["abd", "paxos", "multi-paxos"];
const LARGE_BYTES = 4100;
/** The busy ones come first, so that V8 has optimized the code. */
const LOADS: readonly Load[] = [16, 1].flatMap((clients) =>
  (["set", "get"] as const).map((command) => ({ command, clients })),
);

const QUANTITIES: Readonly<Record<string, (result: Result) => number>> = {
  "throughput, ops/s": ({ rate }) => rate,
  "mean latency, µs": ({ latencyUs }) => latencyUs,
  "CPU time per operation, µs": ({ cpuUs }) => cpuUs.reduce((sum, us) => sum + us),
};

/**
 * In a `SET` of `quorum`, each other node gets the value and replies. The coordinator does as much as both, and serves the client.
 * A busy node puts many messages into one system call, so it has other costs than one with a single client.
 */
function calibrate(): Promise<Record<"idle" | "busy", Costs>> {
  return withClusters([CALIBRATED], async (clusters) => {
    const under = async (load: Load): Promise<Result> =>
      (await measure(clusters, { ...load, nodes: 1 }))[0] as Result;
    const replicaUs = ({ cpuUs: [, second = 0, third = 0] }: Result): number => (second + third) / 2;
    const whole = (us: number): number => Math.max(1, Math.round(us));
    const large = await under({ command: "set", clients: 16, bytes: LARGE_BYTES });
    const busy = await under({ command: "set", clients: 16 });
    const idle = await under({ command: "set", clients: 1 });
    const ping = await under({ command: "ping_mbulk", clients: 1 });
    const byteUs = Math.max(0, replicaUs(large) - replicaUs(busy)) / (LARGE_BYTES - VALUE_BYTES);
    const operationUs = (result: Result): number => (result.cpuUs[0] ?? 0) - 2 * replicaUs(result);
    const costsOf = (result: Result): Costs => ({
      cpu: {
        operationUs: whole(operationUs(result)),
        messageUs: whole((replicaUs(result) - VALUE_BYTES * byteUs) / 2),
        kilobyteUs: whole(1000 * byteUs),
        syncUs: 0,
      },
      clientUs: whole(ping.latencyUs),
      oneWayUs: whole((idle.latencyUs - ping.latencyUs - operationUs(idle) - replicaUs(idle)) / 2),
    });
    return { idle: costsOf(idle), busy: costsOf(busy) };
  });
}

/** The simulator gives each node a core. On fewer cores, their CPU time together bounds the rate, and clients wait that much longer. */
function onTheseCores({ rate, latencyUs, cpuUs }: Result): Result {
  const cores = (rate * cpuUs.reduce((sum, us) => sum + us)) / 1_000_000;
  const slowdown = Math.max(1, cores / availableParallelism());
  return { rate: rate / slowdown, latencyUs: latencyUs * slowdown, cpuUs };
}

interface Row {
  readonly policy: string;
  readonly simulated: number;
  readonly real: number;
}

const percent = (share: number): string => `${Math.round(100 * share)}%`;

/** Returns the errors of the values, those of the ratios to the first policy, and for each pair whether its order is right. */
function compare(print: Print, title: string, rows: readonly Row[]) {
  const base = rows[0] as Row;
  const error = ({ simulated, real }: Row): number => simulated / real - 1;
  const ratio = (row: Row): Row => ({
    ...row,
    simulated: row.simulated / base.simulated,
    real: row.real / base.real,
  });
  const cells = (row: Row, digits: number): string[] => [
    row.simulated.toFixed(digits),
    row.real.toFixed(digits),
    percent(error(row)),
  ];
  const line = (name: string, texts: readonly string[]): void =>
    print(name.padEnd(20) + texts.map((text) => text.padStart(12)).join(""));
  line(`  ${title}`, ["simulated", "real", "error", "sim. ratio", "real ratio", "error"]);
  for (const row of rows)
    line(`    ${row.policy}`, [...cells(row, 0), ...(row === base ? [] : cells(ratio(row), 2))]);
  return {
    values: rows.map(error),
    ratios: rows.slice(1).map(ratio).map(error),
    orders: rows.flatMap((a, index) =>
      rows.slice(index + 1).map((b) => a.simulated < b.simulated === a.real < b.real),
    ),
  };
}

function errorText(errors: readonly number[]): string {
  const sizes = errors.map(Math.abs);
  return `mean ${percent(sizes.reduce((sum, size) => sum + size) / sizes.length)}, worst ${percent(Math.max(...sizes))}`;
}

export async function realityFigures(print: Print, named: readonly string[]): Promise<void> {
  const policies = named.length === 0 ? PREDICTED : named;
  assert.ok(
    policies.length > 1 && !policies.includes(CALIBRATED),
    `name two or more policies other than ${CALIBRATED}`,
  );
  print(`Load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
  const costs = await calibrate();
  print(`Costs, from ${CALIBRATED}: ${JSON.stringify(costs)}`);
  const results: { policy: string; load: Load; simulated: Result; real: Result }[] = [];
  await withClusters(policies, async (clusters) => {
    for (const load of LOADS) {
      const measured = await measure(clusters, load);
      for (const [place, policy] of policies.entries()) {
        const simulated = onTheseCores(
          await predict(policy, load, load.clients > 1 ? costs.busy : costs.idle),
        );
        results.push({ policy, load, simulated, real: measured[place] as Result });
      }
    }
  });
  for (const [quantity, of] of Object.entries(QUANTITIES)) {
    print(`\n${quantity}`);
    const compared = LOADS.map((load) => {
      const rows = results
        .filter((each) => each.load === load)
        .map(({ policy, simulated, real }) => ({ policy, simulated: of(simulated), real: of(real) }));
      return compare(print, `${load.command.toUpperCase()}, ${3 * load.clients} clients`, rows);
    });
    const orders = compared.flatMap((each) => each.orders);
    print(`  pairs in the right order: ${orders.filter(Boolean).length} of ${orders.length}`);
    print(`  error of ratios: ${errorText(compared.flatMap(({ ratios }) => ratios))}`);
    print(`  error of values: ${errorText(compared.flatMap(({ values }) => values))}`);
  }
}
