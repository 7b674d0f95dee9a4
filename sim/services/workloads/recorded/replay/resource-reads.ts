/**
 * Finds the recorded request that reads a given resource, for the fault-free baseline and the end-of-run
 * check.
 */
import { MARK_LENGTH_MIN } from "../../final-check.ts";
import { textsIn } from "../../openapi/json.ts";
import { type ExpectedResource, resultOfRead } from "../../read-back.ts";
import type { Known, Played, Player } from "./player.ts";
import { inherited, isDeletion, linksTo, sourcesOf } from "./sources.ts";
import { linksOf, type Template } from "./template.ts";
import type { Caller, Service } from "./user.ts";
import { isListener } from "../../sockets/methods.ts";

/**
 * Matches a UUID or an ObjectId. Numbers and slugs are excluded because they may be reused after a deletion.
 */
const UNIQUE_ID = /^[\da-f-]{24,}$/i;

/** Finds the recorded read that fetches the resource which `creation` creates. */
export function readerOf(creation: Template, service: Service): Template | undefined {
  if (creation.isRead || isDeletion(creation)) return undefined;
  const links = linksTo(creation, service);
  return [...service.templates.values()].find(
    (each) =>
      each.isRead &&
      !isListener(each.label) &&
      each.isRefused !== true &&
      sourcesOf(each, service).at(-1)?.kind === creation.kind &&
      linksOf(each).some(({ content }) => links.includes(content)),
  );
}

/** Sends a request template with the ids of the given resource. */
export function playAbout(
  player: Player,
  template: Template,
  resource: Played,
  caller: Caller,
): Promise<Played> {
  const { service } = player.user;
  const known: Known = new Map();
  for (const source of sourcesOf(template, service).toReversed()) {
    const found =
      known.size === 0 && source.kind === resource.template.kind
        ? resource
        : inherited(source, known, service);
    if (found !== undefined) known.set(source.step.name, found);
  }
  return player.playAnew(template, caller, known);
}

export function expectedResource(
  player: Player,
  caller: Caller,
  expected: Omit<ExpectedResource<Played>, "read">,
): ExpectedResource<Played> {
  const { creation } = expected;
  return {
    ...expected,
    async read(machine) {
      const reader = readerOf(creation.template, player.user.service) as Template;
      const response = await playAbout(player, reader, creation, { ...caller, machine });
      const { status, parts } = response.reply;
      function showsResource(): boolean {
        const text = JSON.stringify(parts.body ?? "").toLowerCase();
        return marksOf(creation, response).some((mark) => text.includes(mark.toLowerCase()));
      }
      const result = resultOfRead(
        { status, body: parts.body },
        response.refusal === undefined,
        showsResource,
      );
      return { response, result };
    },
  };
}

/**
 * Returns strings by which a response reveals the resource: the values we generated for it, or else its id if
 * that is unique.
 */
function marksOf({ template, input, parts }: Played, read: Played): string[] {
  const madeUp = template.slots
    .flatMap(({ key, content }) =>
      content.kind === "made-up" && typeof input[key] === "string" ? input[key] : [],
    )
    .filter(({ length }) => length >= MARK_LENGTH_MIN);
  if (madeUp.length > 0) return madeUp;
  const [given, sent] = [textsIn(parts.body), textsIn(input)];
  return textsIn(read.input).filter((id) => UNIQUE_ID.test(id) && given.includes(id) && !sent.includes(id));
}
