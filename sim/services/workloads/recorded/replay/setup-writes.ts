/** A write may be in the sign-in only because of its name, such as `POST /onboarding/bonus`. It is still counted and searched. */
import { SETUP } from "../../request-names.ts";
import { PASSWORD } from "../script/stand-ins.ts";
import { isToken, linksOf, type Template } from "./template.ts";
import type { Service } from "./user.ts";

/** The setup steps that neither send credentials nor return a token. */
export function setupWritesOf({ templates }: Service): Template[] {
  const all = [...templates.values()];
  const links = all.flatMap(linksOf);
  const handlesCredentials = (template: Template): boolean =>
    template.slots.some(({ place }) => PASSWORD.test(place.name)) ||
    linksOf(template).some(({ content }) => content.path[0] === "mail") ||
    links.some((slot) => slot.content.step === template.step.name && isToken(slot, template.step));
  return all
    .filter(({ step, isRead, isSetup, label }) => step.isSignIn && !isRead && !isSetup && SETUP.test(label))
    .filter((each) => !handlesCredentials(each));
}

/** Turns the setup writes at the end of the sign-in into requests of their own. Earlier ones stay, since a login may need them. */
export function withShortSignIn(service: Service): Service {
  const writes = setupWritesOf(service);
  const signIn = [...service.templates.values()].filter(({ step }) => step.isSignIn);
  const trailing = signIn.slice(signIn.findLastIndex((each) => !writes.includes(each)) + 1);
  if (trailing.length === 0 || trailing.length === signIn.length) return service;
  const templates = new Map(service.templates);
  for (const each of trailing)
    templates.set(each.step.name, { ...each, step: { ...each.step, isSignIn: false } });
  return { ...service, templates };
}
