/**
 * Handles recorded accounts that another account creates. The creating request is needed to sign in, and is
 * also tested itself.
 */
import { type Draft, renamed, withMadeUpAccount } from "./draft.ts";
import { credentialHeadersOf } from "./offers.ts";
import { placeholdersIn, sourcesOf } from "./script.ts";

/**
 * Copies each account creation and its prerequisites into the sign-in, leaving the originals as operations.
 * The creation is repeated after the new account's last request, and later requests, such as a deletion,
 * target that second account.
 */
export function withCreationsApart(given: readonly Draft[]): Draft[] {
  let drafts = [...given];
  for (const { name } of given.flatMap(({ role, step }) => (role === "creation" ? step : []))) {
    const at = drafts.findIndex(({ step }) => step.name === name);
    const creation = drafts[at] as Draft;
    const needed = new Set(sourcesOf(creation.step));
    // The request that gave the session is in the sign-in anyway, and may work only once.
    const ofSession = new Set(
      drafts.flatMap(({ step }) => sourcesOf({ headers: credentialHeadersOf(step) })),
    );
    const sources: Draft[] = [];
    for (const draft of drafts.slice(0, at).toReversed()) {
      if (!needed.has(draft.step.name) || draft.role !== undefined || draft.step.isSignIn) continue;
      if (ofSession.has(draft.step.name)) continue;
      sources.unshift(draft);
      for (const source of sourcesOf(draft.step)) needed.add(source);
    }
    const names = new Map(sources.map(({ step }) => [step.name, `${step.name}for${name}`]));
    const copies = [...sources, creation].map((draft) => ({
      ...draft,
      step: { ...renamed(draft.step, names), name: names.get(draft.step.name) ?? name, isSignIn: true },
    }));
    const [account] = placeholdersIn(creation.step).flatMap((text) => /^user\d+(?=\.)/.exec(text) ?? []);
    const lastUse = drafts.findLastIndex(({ step }) => step.account === account);
    const end = Math.max(at, lastUse) + 1;
    const again = { ...withMadeUpAccount(creation.step), name: `${name}again`, isSignIn: false };
    drafts = [
      ...drafts.slice(0, at),
      ...copies,
      ...drafts.slice(at + 1, end),
      { ...creation, role: undefined, step: again },
      ...drafts.slice(end).map((draft) => ({
        ...draft,
        step: draft.role === undefined ? renamed(draft.step, new Map([[name, again.name]])) : draft.step,
      })),
    ];
  }
  return drafts;
}
