/** The systems module of a campaign that tests one bug of the bank. The query of its URL is the bug's name. */
import { bugs } from "../../scenarios/bugs/index.ts";

export { knownInvariants as invariants } from "../../sim/cache/index.ts";

export const systems = bugs
  .filter(({ name }) => `?${name}` === new URL(import.meta.url).search)
  .map(({ planted }) => planted);
