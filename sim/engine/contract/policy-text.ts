import { didYouMean, oneOf } from "../text/suggest.ts";
import type { PolicyCard, PolicyParameters } from "./system.ts";

/**
 * A policy as the command line, scenarios and plans write it: its name, followed by the parameters that
 * differ from their defaults, as in `quorum(read=1,write=1)`.
 */
export interface PolicyText {
  readonly name: string;
  readonly parameters: PolicyParameters;
}

const FORM = /^([^()]+)\(([^()]*)\)$/;
const SETTING = /^\s*([A-Za-z][A-Za-z0-9]{0,63})\s*=\s*(\d{1,9}|[a-z][a-z-]{0,63})\s*$/;

/**
 * Returns null if the text in the parentheses cannot be parsed. A text without parentheses is a name.
 *
 * @param known the parameters of the policy. A word that is not among their `names` has the value -1.
 */
export function parsePolicy(text: string, known: PolicyCard["parameters"] = []): PolicyText | null {
  const form = FORM.exec(text);
  if (form === null) return { name: text, parameters: {} };
  const settings = (form[2] as string).split(",").map((setting) => SETTING.exec(setting));
  const parameters = new Map<string, number>();
  for (const setting of settings) {
    if (setting === null || parameters.has(setting[1] as string)) return null;
    const [, name = "", value = ""] = setting;
    const names = known.find((parameter) => parameter.name === name)?.names ?? [];
    parameters.set(name, /^\d/.test(value) ? Number(value) : names.indexOf(value));
  }
  return { name: form[1] as string, parameters: Object.fromEntries(parameters) };
}

/** The name of a policy without its parameters, or the whole text if it cannot be parsed. */
export function policyName(text: string): string {
  return parsePolicy(text)?.name ?? text;
}

/**
 * Says what is wrong with the parameters of a policy, or returns null. It does not check the name.
 *
 * @param replication owners of each key, or null if not known yet; ranges are then not checked
 */
export function policyProblem(
  text: string,
  cards: readonly PolicyCard[],
  replication: number | null,
): string | null {
  const parsed = parsePolicy(text);
  if (parsed === null) {
    return `expected a policy such as quorum(read=1,write=2), each parameter once, got "${text}"`;
  }
  const card = cards.find(({ name }) => name === parsed.name);
  if (card === undefined) return null;
  const known = card.parameters ?? [];
  const names = known.map(({ name }) => name);
  for (const [name, value] of Object.entries(parsePolicy(text, known)?.parameters ?? {})) {
    const parameter = known.find((candidate) => candidate.name === name);
    if (parameter === undefined) {
      return `expected ${oneOf(`parameters of ${card.name}`, names)}, got "${name}"${didYouMean(name, names)}`;
    }
    if (value < 0)
      return `${name} (${parameter.summary}): expected ${parameter.names?.join(" or ") ?? "a whole number"}, got "${text}"`;
    if (replication === null) continue;
    const max = parameter.maxFor(replication);
    if (value >= parameter.min && value <= max) continue;
    const range = `a whole number from ${parameter.min} to ${max}`;
    return `${name} (${parameter.summary}): expected ${range} with replication ${replication}, got ${value}`;
  }
  return null;
}

/**
 * The promises of a policy with these parameters and this number of owners of each key. Without parameters it must keep what it
 * promises with any number of owners: a usual value that is too small for some of them would excuse itself otherwise.
 */
export function promisesOf(
  card: PolicyCard,
  parameters: PolicyParameters,
  replication: number,
): readonly string[] {
  if (card.promisesOf === undefined || Object.keys(parameters).length === 0) return card.promises;
  const usual = (card.parameters ?? []).map(({ name, usualFor }) => [name, usualFor(replication)] as const);
  return card.promisesOf({ ...Object.fromEntries(usual), ...parameters }, replication);
}

/**
 * Whether a policy can run with another number of owners of each key than its scenario has, and promises no less then. Its
 * parameters were chosen for that scenario, and so were the promises by which its runs are judged.
 */
export function suitsOwners(
  text: string,
  cards: readonly PolicyCard[],
  { usual, drawn }: { readonly usual: number; readonly drawn: number },
): boolean {
  const card = cards.find(({ name }) => name === policyName(text));
  const parsed = parsePolicy(text, card?.parameters);
  if (parsed === null || card === undefined) return true;
  if (policyProblem(text, [card], drawn) !== null) return false;
  const promises = promisesOf(card, parsed.parameters, drawn);
  return promisesOf(card, parsed.parameters, usual).every((promise) => promises.includes(promise));
}
