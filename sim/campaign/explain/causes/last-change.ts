/** Finds the statement that last changed a node's variable. */
import type { Decision, SourcePlace } from "../../../engine/contract/source-trace.ts";
import { policyFrames } from "../../../engine/instrument/policy-frames.ts";
import { environmentSecrets, knownSecrets } from "../../../engine/text/secrets.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { briefData } from "../brief-data.ts";
import type { LastChangeFact } from "./fact.ts";
import type { FailingRun } from "./failing-run.ts";
import { asData, type NodeState, type Variable } from "./node-state.ts";
import type { Moment, NodeWatch } from "./node-watch.ts";
import type { ProbedRuns } from "./probed-runs.ts";

interface Change extends Moment {
  readonly name: string;
  /** The new value as plain data. */
  readonly value: unknown;
  /** The statement and its callers, or else the variable's declaration. */
  readonly stack: readonly SourcePlace[];
  /** True if the node was starting. */
  readonly isInitial: boolean;
  /** True if a collection has only gained entries. */
  readonly isAddition: boolean;
}

/** The fields of a node to follow: a name, a way to read it, and its declaration. */
type Followed = (
  state: NodeState,
) => readonly { name: string; get: () => unknown; declaredAt: SourcePlace }[];

/** Lists the changes of some fields on one machine, in order, until the given time. */
export async function changesOf(
  runs: ProbedRuns,
  { plan }: FailingRun,
  { machine, timeUs }: Pick<Moment, "machine" | "timeUs">,
  followed: Followed,
): Promise<Change[]> {
  const changes: Change[] = [];
  const known = new WeakMap<NodeState, Map<string, string | undefined>>();
  function compare(state: NodeState, watch: NodeWatch): void {
    if (state.machine !== machine || watch.timeUs > timeUs) return;
    const texts = known.get(state) ?? new Map<string, string | undefined>();
    known.set(state, texts);
    const present = followed(state);
    // A field is gone when its variable has become an object, or has ceased to be one.
    const gone = [...texts.keys()].filter((name) => !present.some((each) => each.name === name));
    for (const name of gone) texts.delete(name);
    for (const change of gone.length === 0 ? [] : changes.splice(0))
      if (!gone.includes(change.name)) changes.push(change);
    for (const { name, get, declaredAt } of present) {
      const value = asData(get());
      const text = JSON.stringify(value);
      if (texts.has(name) && texts.get(name) === text) continue;
      // A declaration has no probe, so its value is noticed only after a later statement.
      const isDeclared = texts.get(name) === undefined && watch.isStarting;
      const stack = isDeclared ? [declaredAt] : policyFrames(runs.code);
      const old = texts.get(name) ?? "";
      const isAddition = /^[[{]/.test(old) && text?.startsWith(old.slice(0, -1)) && text.length > old.length;
      texts.set(name, text);
      changes.push({ ...watch.moment, name, value, stack, isInitial: watch.isStarting, isAddition });
    }
  }
  const { isCutOff } = await runs.run(plan, { listener: { acted: compare, handled: compare } });
  return isCutOff ? [] : changes;
}

/** The latest change, before a handler run, of any variable that the condition of its decision reads. */
export async function lastChangeFact(
  runs: ProbedRuns,
  failing: FailingRun,
  decision: Decision,
  moment: Moment,
): Promise<LastChangeFact[]> {
  const names = failing.code.variablesReadBy(decision);
  if (names.length === 0) return [];
  const words = failing.code.namesReadBy(decision);
  // Of an object, only the properties that the condition names count.
  const isRead = ({ name, declaredAt }: Variable): boolean =>
    declaredAt[0] === decision[0] &&
    names.includes(name.split(".")[0] ?? "") &&
    name.split(".").every((part) => words.has(part));
  const changes = await changesOf(runs, failing, moment, (state) => state.fields().filter(isRead));
  const earlier = changes.filter(({ event, timeUs }) => timeUs < moment.timeUs || event < moment.event);
  // A collection grows all the time, so the change that emptied or replaced it says more.
  const last = earlier.findLast(({ isAddition, isInitial }) => !isAddition && !isInitial) ?? earlier.at(-1);
  if (last === undefined || last.value === undefined) return [];
  const { name, value, stack, isInitial, isAddition: _, ...when } = last;
  const isLatest = last === earlier.findLast((each) => each.name === name);
  const lines = failing.code.linesOf(stack).slice(0, 1);
  return [
    {
      kind: "last-change",
      ...when,
      variable: name,
      value: shownValue(name, value),
      lines,
      ...(isInitial && { isInitial }),
      ...(!isLatest && { hasGrown: true }),
    },
  ];
}

const VALUE_LENGTH_MAX = 50;

/** A variable's value as a short text, without secrets. */
export function shownValue(name: string, value: unknown): string {
  const secrets = environmentSecrets();
  secrets.base = knownSecrets;
  const [shown] = Object.values(secrets.hideIn({ [name]: value }));
  return shortened(briefData(shown), VALUE_LENGTH_MAX);
}
