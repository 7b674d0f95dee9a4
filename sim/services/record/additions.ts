/**
 * Merges new entries from a recording into a request or provider file that was edited by hand or made on
 * another computer.
 */
import { type Document, isMap, isSeq, parseDocument, type YAMLMap } from "yaml";
import { WorkloadError } from "../workloads/generated-workload.ts";
import { fieldsOf } from "../workloads/openapi/json.ts";
import { labelOf } from "../workloads/recorded/http-request.ts";
import { renamed } from "../workloads/recorded/script/draft.ts";
import { parseScript, scriptText } from "../workloads/recorded/script/script-file.ts";
import {
  isMeantToFail,
  sourcesOf,
  type RecordedStep,
  uniqueName,
} from "../workloads/recorded/script/script.ts";

export interface YamlVersions {
  readonly own: string;
  /**
   * The text that `record` generated last time. Entries that it has and the file lacks were removed on
   * purpose.
   */
  readonly last: string | undefined;
  readonly next: string;
}

export interface Added {
  readonly text: string;
  /**
   * For each added entry, maps the key of its recorded values in the new recording to their key in the merged
   * file.
   */
  readonly added: ReadonlyMap<string, string>;
}

const documentOf = (text: string): Document => parseDocument(text, { stringKeys: true, schema: "failsafe" });

function append(document: Document, key: string, items: readonly unknown[]): void {
  const list = document.get(key);
  if (isSeq(list))
    list.items.push(...items.map((item) => Object.assign(item as object, { spaceBefore: true })));
  else if (items.length > 0) document.set(key, document.createNode(items));
}

const itemsOf = (document: Document, key: string): YAMLMap[] => {
  const list = document.get(key);
  return isSeq(list) ? list.items.filter((item) => isMap(item)) : [];
};

/** Appends the newly recorded third-party calls to a provider file. @throws WorkloadError */
export function withMoreCalls({ own, last = "", next }: YamlVersions): Added {
  const [mine, before, now] = [own, last, next].map(documentOf) as [Document, Document, Document];
  if (mine.errors[0] !== undefined) throw new WorkloadError(mine.errors[0].message.replace(/:\n.*/s, ""));
  const added = Object.keys(now.toJS() as object).flatMap((origin) => {
    const known = new Set(
      [mine, before].flatMap((each) => itemsOf(each, origin).map((item) => item.get("request"))),
    );
    const more = itemsOf(now, origin).filter((item) => !known.has(item.get("request")));
    append(mine, origin, more);
    return more.map((item) => String(item.get("values")));
  });
  return {
    text: added.length === 0 ? own : mine.toString({ lineWidth: 0 }),
    added: new Map(added.map((key) => [key, key])),
  };
}

/**
 * Identifies a request's route, regardless of the account. For JSON-RPC, this includes the method in the
 * body.
 */
function routeOf(step: RecordedStep): string {
  const { jsonrpc, method } = fieldsOf(step.body);
  return JSON.stringify([
    step.isSignIn,
    isMeantToFail(step),
    labelOf(step),
    jsonrpc === undefined ? "" : method,
  ]);
}

/** Appends the newly recorded routes to a request file. @throws WorkloadError */
export function withMoreRequests({ own, last, next }: YamlVersions): Added {
  const [mine, steps] = [parseScript(own), parseScript(next)];
  const kindOf = (step: RecordedStep): string => `${step.account} ${routeOf(step)}`;
  const kept = new Map(mine.toReversed().map((step) => [kindOf(step), step.name]));
  const known = new Set([...mine, ...(last === undefined ? [] : parseScript(last))].map(routeOf));
  const isNew = (step: RecordedStep): boolean => !known.has(routeOf(step));
  const wanted = new Set(steps.filter((step) => !step.isSignIn && step.isSignOut !== true && isNew(step)));
  // Also add the requests whose responses each new request uses, and the sign-in for its account.
  for (const step of wanted)
    for (const other of steps) {
      const signsIn =
        other.isSignIn &&
        other.account === step.account &&
        !mine.some((each) => each.isSignIn && each.account === step.account);
      if ((signsIn || sourcesOf(step).includes(other.name)) && !kept.has(kindOf(other))) wanted.add(other);
    }
  if (wanted.size === 0) return { text: own, added: new Map() };
  const taken = new Set(mine.map(({ name }) => name));
  const added = new Map([...wanted].map((step) => [step.name, uniqueName(labelOf(step), taken)]));
  const names = new Map(
    steps.map((step) => [step.name, added.get(step.name) ?? kept.get(kindOf(step)) ?? step.name]),
  );
  const more = steps
    .filter((step) => wanted.has(step))
    .map((step) => ({ ...renamed(step, names), name: names.get(step.name) as string }));
  const [document, other] = [documentOf(own), documentOf(scriptText(more))];
  for (const key of ["signIn", "requests"]) append(document, key, itemsOf(other, key));
  return { text: document.toString({ lineWidth: 0 }), added };
}
