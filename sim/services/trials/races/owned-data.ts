/** Lets both users write before their reads overlap. A read cannot leak the data of a user who owns none. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { isDistinctive } from "../aliases.ts";
import { conflict } from "../orders.ts";
import { leavesOf, valuesIn } from "../outcome.ts";
import type { Survey } from "../survey.ts";
import { type Candidate, isPlainWrite, type Surveyed } from "../surveyed.ts";
import { withOtherFields } from "./stored-fields.ts";

const WRITERS_MAX = 3;

const textsIn = (data: unknown): unknown[] =>
  valuesIn(data).filter((value) => typeof value === "string" && isDistinctive(value));

const hasBlank = (data: unknown): boolean =>
  typeof data === "object" && data !== null
    ? Object.keys(data).length === 0 || Object.values(data).some(hasBlank)
    : data === null || data === "";

/**
 * The paths at which a response has strings that the other user's response lacks. @param among the only
 * strings to consider
 */
function privatePaths(own: Candidate, other: Candidate, among = textsIn(own.answer.body)): string[] {
  const shared = new Set(valuesIn(other.answer.body));
  return leavesOf(own.answer.body).flatMap(([path, value]) =>
    among.includes(value) && !shared.has(value) ? path : [],
  );
}

/**
 * Lets both users write, and returns each one's read afterwards. Null if that reveals no additional private
 * data.
 * @param ofOther the other user's read before those writes, if it was accepted
 */
export async function readsOfOwners(
  survey: Survey,
  read: Surveyed,
  ofOther: Candidate | null,
): Promise<readonly [Candidate, Candidate] | null> {
  const known =
    ofOther === null
      ? []
      : privatePaths(ofOther, read).filter((path) => privatePaths(read, ofOther).includes(path));
  if (known.length > 0 && !hasBlank([read.answer.body, ofOther?.answer.body])) return null;
  const writers = survey.operations.filter(
    (each) =>
      isPlainWrite(each) &&
      (conflict(each, read) || each.isRemembered || each.storesLocally || each.calls.length === 0),
  );
  for (const writer of writers.slice(0, WRITERS_MAX)) {
    let before = writer.before.length > read.before.length ? writer.before : read.before;
    const written: unknown[] = [];
    for (const user of [1, 2] as const) {
      const write = await writeOwnText(survey, writer, user, before);
      if (write === null) continue;
      before = [...write.before, write.request];
      written.push(...textsIn(write.request.input));
    }
    const second = written.length === 0 ? null : await survey.variant(read, { user: 2, owner: 2 }, before);
    const first = second && (await survey.variant(read, { user: 1, owner: 1 }, second.before));
    if (first === null || second === null) continue;
    const shown = [...privatePaths(first, second, written), ...privatePaths(second, first, written)];
    if (shown.some((path) => !known.includes(path))) return [first, second];
    // The written data is visible but not newly private, so stop looking.
    if (textsIn(second.answer.body).some((text) => written.includes(text))) return null;
  }
  return null;
}

/**
 * Sends a write with a string unique to this user. If the request body is constant, the string replaces a
 * stored field.
 */
async function writeOwnText(
  survey: Survey,
  writer: Surveyed,
  user: 1 | 2,
  before: readonly PlanOperation[],
): Promise<Candidate | null> {
  const { choice, request } = writer;
  const usual = textsIn(request.input);
  for (const each of [writer, ...withOtherFields(writer, `user ${user}`)]) {
    const input = each.source.request(request.f, { ...choice, values: user })?.input;
    if (textsIn(input).every((text) => usual.includes(text))) continue;
    const write = await survey.variant(each, { user, owner: user, values: user }, before);
    if (write !== null) return write;
  }
  return null;
}
