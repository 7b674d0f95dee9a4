/**
 * Swaps two recorded accounts in a request, so that, for example, the receiver of a transfer sends money
 * back.
 */
import { VISITOR } from "../script/script.ts";
import { PASSWORD } from "../script/stand-ins.ts";
import { isToken, linksOf, type Slot, type Template } from "./template.ts";
import type { Service } from "./user.ts";

/**
 * Returns the sending account, followed by the other accounts whose names or resources appear in the request.
 */
export function accountsIn(template: Template, { templates }: Service): string[] {
  const linked = linksOf(template).flatMap((slot) => {
    const source = templates.get(slot.content.step)?.step;
    return source === undefined || isToken(slot, source) ? [] : source.account;
  });
  const named = template.slots.flatMap(({ content }) => (content.kind === "user" && content.account) || []);
  return [...new Set([template.step.account, ...linked, ...named])].filter((each) => each !== VISITOR);
}

/** Whether an account sent a password together with a value from another account's response. */
export function hasJoined(account: string, { templates }: Service): boolean {
  const isOfOther = (name: string): boolean =>
    ![account, VISITOR, undefined].includes(templates.get(name)?.step.account);
  return [...templates.values()].some(
    (each) =>
      each.step.account === account &&
      each.slots.some(({ place }) => PASSWORD.test(place.name)) &&
      linksOf(each).some(({ content }) => isOfOther(content.step)),
  );
}

/**
 * Returns the account that replaces `account` when `sender` sends the request instead of the recorded sender.
 */
export const swappedAccount = ({ step }: Template, sender: string, account: string): string =>
  account === sender ? step.account : account === step.account ? sender : account;

/**
 * The template with the session of `sender`, and with the names and sign-in values of the two accounts
 * exchanged.
 */
export function sentBy(template: Template, sender: string, { templates }: Service): Template {
  function swapped(slot: Slot): Slot {
    const { content } = slot;
    if (content.kind === "user" && content.account !== undefined)
      return { ...slot, content: { ...content, account: swappedAccount(template, sender, content.account) } };
    const source = content.kind === "link" ? templates.get(content.step) : undefined;
    if (content.kind !== "link" || source?.step.isSignIn !== true) return slot;
    const account = swappedAccount(template, sender, source.step.account);
    const other = [...templates.values()].find(
      ({ label, step }) => step.isSignIn && step.account === account && label === source.label,
    );
    return { ...slot, content: { ...content, step: (other ?? source).step.name } };
  }
  return { ...template, step: { ...template.step, account: sender }, slots: template.slots.map(swapped) };
}
