/** Recognizes accepted invitations and activations. */
import { CSRF } from "../../login-visit.ts";
import { suggestsSignUp } from "../../request-names.ts";
import { isGenerated, isRead, labelOf } from "../http-request.ts";
import type { RecordedAccount, Attributed } from "./account.ts";
import { valuesOf } from "./inner-values.ts";
import { EMAIL, PASSWORD } from "./stand-ins.ts";

type Fields = RecordedAccount["fields"];

export const namesIn = (fields: Fields): string[] =>
  [...fields].flatMap(([value, field]) => (field === "password" ? [] : value));

/** Whether an ordinary write had this name or password. */
const isMentioned = (value: string, earlier: readonly Attributed[]): boolean =>
  earlier.some(
    ({ role, request }) =>
      role === undefined &&
      !isRead(request) &&
      valuesOf(request).some(({ text }) => text === value.replace(/^password /, "")),
  );

export const isSetEarlier = (fields: Fields, earlier: readonly Attributed[]): boolean =>
  namesIn(fields).length < fields.size && [...fields.keys()].every((key) => isMentioned(key, earlier));

interface Visit extends Pick<Attributed, "request" | "role"> {
  readonly fields: Fields;
  /** Later logins with this password. */
  readonly logins: readonly Fields[];
  readonly startsSession: boolean;
}

export function joinedBy(
  { request, role, fields, logins, startsSession }: Visit,
  earlier: readonly Attributed[],
  accounts: readonly RecordedAccount[],
): RecordedAccount | undefined {
  const ownerOf = (value: string): RecordedAccount | undefined =>
    accounts.find((each) => each.fields.has(value));
  const isKnown = (each: Fields): boolean => namesIn(each).some(ownerOf);
  const hasPassword = namesIn(fields).length < fields.size;
  // The response that each generated value came from. A mailed token has none.
  const origins = valuesOf(request)
    .filter(({ text, place }) => text.length > 5 && isGenerated(text) && place.part !== "headers")
    .filter(({ place }) => !CSRF.test(place.name) && !PASSWORD.test(place.name))
    .map(({ text }) =>
      earlier.find(({ reply }) => JSON.stringify([reply?.parts.body, reply?.parts.header]).includes(text)),
    );
  // A created account may need an activation.
  const last = earlier.findLast((each) => each.role !== undefined);
  const activates = hasPassword
    ? logins.some((each) => namesIn(each).some((name) => last?.created?.fields.has(name)))
    : origins.some((each) => each === undefined || each === last);
  if (last?.created !== undefined && activates) return last.created;

  const login = logins.find((each) => !isKnown(each));
  const isReset = login === undefined && logins.length > 0 && ![...fields.keys()].some(ownerOf);
  if (isReset || isKnown(fields) || !(hasPassword || startsSession)) return undefined;
  const invites = ({ request: sent }: Attributed): boolean =>
    !isRead(sent) && valuesOf(sent).some(({ text }) => EMAIL.test(text) && !ownerOf(text));
  const hasTicket = origins.some((each) =>
    each === undefined ? earlier.some(invites) : each.hasSession === true && each.role === undefined,
  );
  const isInvited = namesIn(login ?? fields).some((name) => isMentioned(name, earlier));
  // An uninvited sign-up stays in the sign-in.
  const isSignUp = role === "sign-up" && suggestsSignUp(labelOf(request));
  if (isSignUp && !isInvited && !accounts.some(({ isLate }) => isLate)) return undefined;
  if (!hasTicket && (login === undefined || !isInvited)) return undefined;
  return { signsUp: false, isLate: true, fields: new Map(login ?? (role === "login" ? fields : [])) };
}
