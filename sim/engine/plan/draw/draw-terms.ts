/** Completes the `term` faults of a plan: names them, draws their operations, and appends the terms that read everything back. */
import type { Plan, PlanOperation } from "../../contract/plan.ts";
import type { Workload } from "../../contract/workload.ts";
import type { Draw } from "../../kernel/draw.ts";
import type { Fault } from "../../world/faults/index.ts";
import { drawOrder, type During, isTerm, LINGER_MS, type TermFault } from "../../world/faults/term.ts";
import type { Scenario } from "../scenario/scenario.ts";

/** A write that only some replicas have lost shows when one of those leads. */
const READ_BACK_TERMS = 2;
/** Overwriting a key hides a lost write, but reveals a repeated or reordered one. This share of the seeds uses only one key. */
const ONE_KEY_SHARE = 0.25;
/** Some protocols elect only while a client waits. In others that client changes the new leader's log, so half of the seeds delay it. */
const PROBE_DELAYS_MS = [0, 1000];
/** A busy leader soon notices that it is cut off. In this share of the seeds, leaders finish their work and are deposed while idle. */
const IDLE_SHARE = 0.3;

interface Call {
  readonly at: During["at"];
  readonly key: string;
  /** Drawn from the scenario's mix. Any other call is a read. */
  readonly isDrawn?: boolean;
  readonly afterMs?: number;
}

/** The calls of one client, in order. */
type Session = readonly [During["stage"], ...Call[]];

/** Hands out the keys in turn. */
interface Keys {
  next(): string;
  /** The last keys that were handed out, newest first. */
  latest(count: number): string[];
}

export function drawTerms(
  { workload, cluster }: Scenario,
  faults: Fault[],
  api: Workload,
  draw: Draw,
): Pick<Plan, "faults" | "clients" | "operations"> {
  const isIdle = draw.uniform("idle") < IDLE_SHARE;
  const drawn = faults.filter(isTerm).map((fault, index, all) => adjusted(fault, all[index + 1], isIdle));
  const last = drawn.at(-1);
  if (last === undefined) return { faults, clients: [], operations: [] };
  const key = workload.keys[0] as string;
  const keys = createKeys(
    !api.isKeyed || draw.uniform("one key") < ONE_KEY_SHARE
      ? [key]
      : drawOrder(workload.keys, draw.at("keys")),
  );
  const afterMs = draw.pick("probe", PROBE_DELAYS_MS);
  const readBacks = Array.from({ length: READ_BACK_TERMS }, (_, index) => readBackTerm(last, draw.at(index)));
  const terms = [...drawn, ...readBacks].map((fault, index) => ({ ...fault, id: `t${index + 1}`, key }));

  const operations = terms.flatMap(({ id, cut, heals = false }, index) => {
    const candidates = cut === "bridge" ? (["peer", "rival"] as const) : (["peer"] as const);
    const probes = candidates.map((at): Session => [
      "electing",
      { at, key: keys.latest(1)[0] ?? key, afterMs },
    ]);
    const sessions: Session[] =
      index < drawn.length
        ? drawSessions(keys, { isIdle, heals }, draw.at(id))
        : [["elected", ...keys.latest(Infinity).map((each): Call => ({ at: "leader", key: each }))]];
    return [...probes, ...sessions].flatMap((session, place) =>
      operationsOf(id, `${id}c${place + 1}`, session),
    );
  });
  const machine = (api.machines ?? cluster.machines)[0] as string;
  const clients = [...new Set(operations.map(({ client }) => client))].map((id) => ({ id, machine }));
  return {
    faults: [...faults.filter((fault) => !isTerm(fault)), ...terms].sort((a, b) => a.startMs - b.startMs),
    clients,
    operations,
  };

  function operationsOf(term: string, client: string, [stage, ...calls]: Session): PlanOperation[] {
    return calls.map(({ at, isDrawn = false, ...call }, index) => {
      const id = `${client}#${index + 1}`;
      const turn = {
        id,
        client,
        number: index + 1,
        atMs: 0,
        rounds: [],
        recorded: undefined,
        words: workload,
      };
      const { f, input } =
        isDrawn || api.audit === null
          ? api.draw({ ...turn, draw: draw.at(id) })
          : { f: api.audit, input: undefined };
      return {
        id,
        client,
        atMs: 0,
        during: { term, stage, at },
        f,
        ...call,
        ...(input !== undefined && { input }),
      };
    });
  }
}

function adjusted(fault: TermFault, next: TermFault | undefined, isIdle: boolean): TermFault {
  const { messages: _messages, interruptsElection: _interrupts, ...uninterrupted } = fault;
  const kept = isIdle ? uninterrupted : fault;
  // A bridge leaves the leader in office, so rivals compete for its vote only after a restart.
  return next?.cut === "bridge" && next.crashes !== undefined ? { ...kept, crashes: fault.order } : kept;
}

function createKeys(all: readonly string[]): Keys {
  const used: string[] = [];
  return {
    next() {
      const key = all[used.length % all.length] as string;
      used.unshift(key);
      return key;
    },
    latest: (count) => [...new Set(used.slice(0, count))],
  };
}

function readBackTerm({ kind, startMs, endMs, id, key, order, waitMs }: TermFault, draw: Draw): TermFault {
  return {
    kind,
    startMs,
    endMs,
    id,
    key,
    order: drawOrder(order, draw),
    cut: "leader",
    heals: true,
    waitMs,
    lingerMs: LINGER_MS,
  };
}

/** Old and new leaders both get writes, and each is asked for what the other may have written. */
function drawSessions(
  keys: Keys,
  { isIdle, heals }: { readonly isIdle: boolean; readonly heals: boolean },
  draw: Draw,
): Session[] {
  const sessions: Session[] = [];
  const chance = (label: string, probability: number): boolean => draw.uniform(label) < probability;
  const write = (at: During["at"]): Call => ({ at, key: keys.next(), isDrawn: true });
  if (isIdle || chance("returning leader reads", 0.3))
    for (const key of keys.latest(2)) sessions.push(["start", { at: "deposed", key }]);
  if (!isIdle && chance("old leader writes", 0.5)) sessions.push(["start", write("leader")]);
  if (chance("new leader reads", 0.75))
    for (const key of keys.latest(3)) sessions.push(["elected", { at: "leader", key }]);
  if (chance("deposed leader writes", heals ? 0.8 : isIdle ? 0 : 0.4)) {
    const call = write("deposed");
    sessions.push(["elected", call, { at: "leader", key: call.key }]);
  }
  if (chance("peer writes", 0.25)) sessions.push(["elected", write("peer")]);
  if (isIdle || chance("new leader writes", 0.7)) {
    const earlier = chance("writes twice", 0.35) ? [write("leader")] : [];
    const call = write("leader");
    sessions.push(["elected", ...earlier, call, { at: "deposed", key: call.key }]);
    if (chance("race", 0.3)) {
      const read: Call = { at: "leader", key: call.key };
      sessions.push(
        ["elected", { ...call, at: draw.pick("racer", ["leader", "peer"]) }],
        ["elected", read, read],
      );
    }
  }
  return sessions;
}
