/**
 * Decides which steps of a request file are safe to send to a real service, whose rows differ from those of
 * the recording.
 */
import { fieldsOf, isId, leavesOf } from "../workloads/openapi/json.ts";
import { isDeletion } from "../workloads/recorded/replay/sources.ts";
import { isToken, linksOf, type Slot, type Template } from "../workloads/recorded/replay/template.ts";
import type { Sent } from "../workloads/recorded/replay/user.ts";
import { nounsOf, OWN_ID, VERSION } from "../workloads/recorded/script/offers.ts";
import { type Link, linkText } from "../workloads/recorded/script/script.ts";
import { PASSWORD } from "../workloads/recorded/script/stand-ins.ts";

/**
 * A generated string must be this long to identify a row as ours. A shorter one could appear in another row
 * by chance.
 */
const UNIQUE_LENGTH_MIN = 8;

/**
 * Whether this request value selects the row to be changed. Other ids are only references, like the product
 * in an order.
 */
const isTarget = ({ place }: Slot, { step }: Template): boolean =>
  place.part === "path" || OWN_ID.test(place.name) || step.method !== "POST";

const startsSession = ({ step, slots, isRead }: Template): boolean =>
  step.isSignIn &&
  !isRead &&
  slots.some(({ place, content }) =>
    content.kind === "user" ? content.account === undefined : PASSWORD.test(place.name),
  );

export class SendGuard {
  /** The requests that the service accepted, by step name. */
  private readonly accepted = new Map<string, Sent>();
  /** For each account whose latest sign-up or login failed, the name of that step. */
  private readonly failedSignIns = new Map<string, string>();
  /** The steps so far that may create a row, whether they were accepted or not. */
  private readonly creations: Template[] = [];
  private readonly madeUpTexts = new Set<unknown>();

  /** Records a step's outcome. @param sent undefined if the step was skipped */
  note(template: Template, sent: Sent | undefined): void {
    const { step, slots, isRead } = template;
    const changesExistingRow = slots.some((slot) => isTarget(slot, template) && this.mayBeForeign(slot));
    if (!isRead && !step.isSignIn && !isDeletion(template) && !changesExistingRow)
      this.creations.push(template);
    if (sent === undefined || sent.refusal !== undefined) {
      if (startsSession(template)) this.failedSignIns.set(step.account, step.name);
      return;
    }
    this.accepted.set(step.name, sent);
    if (startsSession(template)) this.failedSignIns.delete(step.account);
    for (const { key, content } of changesExistingRow ? [] : slots) {
      const value = sent.input[key];
      if (content.kind === "made-up" && typeof value === "string" && value.length >= UNIQUE_LENGTH_MIN)
        this.madeUpTexts.add(value);
    }
  }

  /**
   * Returns the value in an earlier response that a `{{step.path}}` placeholder names. Never falls back to
   * another list item.
   */
  readonly valueOf = (link: Link): string | number | boolean | undefined => {
    const value = this.valuesAlong(link).at(-1);
    return isId(value) || typeof value === "boolean" ? value : undefined;
  };

  /** Returns why the step is unsafe to send, or undefined if it may be sent. */
  reasonToSkip(template: Template): string | undefined {
    const signIn = template.step.isSignIn ? undefined : this.failedSignIns.get(template.step.account);
    if (signIn !== undefined) return `depends on ${signIn}, which did not succeed`;
    return template.slots.map((slot) => this.missingValue(slot) ?? this.riskOf(slot, template)).find(Boolean);
  }

  private missingValue({ content }: Slot): string | undefined {
    if (content.kind === "find")
      return `{{find.${content.name}}} has no link: write a link or a value in its place, or record again`;
    if (content.kind !== "link" || this.valueOf(content) !== undefined) return undefined;
    return this.accepted.has(content.step)
      ? `the response has no {{${linkText(content)}}}`
      : `depends on ${content.step}, which did not succeed`;
  }

  private riskOf(slot: Slot, template: Template): string | undefined {
    if (template.isRead || !this.mayBeForeign(slot)) return undefined;
    const failed = this.creations.find(({ step }) => !this.accepted.has(step.name));
    if (failed !== undefined) return `may depend on ${failed.step.name}, which did not succeed`;
    // If an earlier step created this kind of row, the recorded id probably meant that row. Now it could be
    // someone else's row.
    const nouns = new Set(
      template.step.path.split("/").flatMap((segment) => nounsOf({ ...template.step, path: `/${segment}` })),
    );
    const followsCreation = this.creations.some(({ step }) => nounsOf(step).some((noun) => nouns.has(noun)));
    if (!isDeletion(template) && !(followsCreation && isTarget(slot, template))) return undefined;
    const id = slot.content.kind === "link" ? `{{${linkText(slot.content)}}}` : "the recorded id";
    return `${id} may be a row that these requests did not create`;
  }

  /** Whether this request value may identify a row that existed before the first step. */
  private mayBeForeign(slot: Slot): boolean {
    const { content, place, replaced } = slot;
    const source = content.kind === "link" ? this.accepted.get(content.step)?.template : undefined;
    if (isToken(slot, source?.step) || (place.part !== "path" && VERSION.test(place.name))) return false;
    if (content.kind !== "link" || source === undefined) return (replaced ?? content).kind === "find";

    const values = this.valuesAlong(content);
    const listAt = values.findIndex((value) => Array.isArray(value));
    const row = listAt < 0 ? values.at(-2) : values[values.findLastIndex(Array.isArray) + 1];
    if (leavesOf(row).some(([, value]) => this.madeUpTexts.has(value))) return false;
    // Reading one row returns only that row and its children, so we created them if we created the id in the
    // request's path.
    if (source.isRead) {
      const parent = linksOf(source).findLast((each) => each.place.part === "path");
      return parent === undefined || this.mayBeForeign(parent);
    }
    const echoesForeignId = source.slots.some((each) => {
      const id = this.accepted.get(content.step)?.input[each.key];
      const isSame = isId(id) && String(id) === String(this.valueOf(content));
      return isSame && isTarget(each, source) && this.mayBeForeign(each);
    });
    // A write may respond with a whole collection, so an id taken from that list may belong to a row that we
    // did not create.
    const isInCollection =
      listAt >= 0 &&
      (values[listAt] as unknown[]).length > 1 &&
      !Object.keys(fieldsOf(values[listAt - 1])).some((name) => OWN_ID.test(name));
    return echoesForeignId || isInCollection;
  }

  /**
   * Follows a `{{step.path}}` placeholder through that step's response, and returns the value at each level.
   */
  private valuesAlong({ step, path }: Link): unknown[] {
    let value: unknown = this.accepted.get(step)?.reply.parts;
    return path.map(
      (key) => (value = typeof value === "object" && value !== null ? Reflect.get(value, key) : undefined),
    );
  }
}
