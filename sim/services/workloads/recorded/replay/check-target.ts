/** Supplies a recording's resources and requests to the check that ends each run. */
import { type Checked, EXPIRY, type Quoted, runFinalCheck } from "../../final-check.ts";
import type { WorkloadCall } from "../../generated-workload.ts";
import { leavesOf, textsIn } from "../../openapi/json.ts";
import { retried } from "../../read-back.ts";
import type { ReplayBaseline } from "./baseline.ts";
import { locate } from "./inputs.ts";
import { type Known, type Played, type Player, subjectOf } from "./player.ts";
import { expectedResource } from "./resource-reads.ts";
import { isReady, lineageOf, linksTo } from "./sources.ts";
import { type Caller, isFailure, type Sent } from "./user.ts";

/** A created resource, which must still exist unless its deletion is also given. */
type Expectation = readonly [resource: Played, deletion?: Played];

export const finalCheck = (player: Player, baseline: ReplayBaseline, call: WorkloadCall): Promise<Checked> =>
  runFinalCheck<Sent>(player.user.client, call.deadlineMs, (retries) => {
    const { user } = player;
    const { client, service } = user;
    const caller: Caller = {
      id: call.id,
      machine: call.machine,
      signal: () => client.timeout(retries.timeoutMs),
    };
    const expectations = expectationsOf(player.log.played, baseline);
    return {
      machines: service.machines,
      isSequential: true,
      quote: quoted,
      newlyFailedField: ({ reply }) =>
        reply.failedFields?.find(({ name }) => !baseline.failedFields.has(name)),
      async signIn() {
        if (user.state.isSignedIn && (!user.canLogIn || baseline.secondSignIn !== undefined))
          return undefined;
        return retried(
          { ...retries, isSequential: true },
          () => user.signIn(caller),
          (rejected) => rejected === undefined || !isFailure(rejected),
        );
      },
      resources: () =>
        expectations
          .filter(([{ generation }]) => generation === user.state.generation)
          .map(([creation, deletion]) => {
            const mustBeShown = baseline.durable.get(creation.template.step.name) === "shown";
            return expectedResource(player, caller, { creation, deletion, mustBeShown });
          }),
      *probes() {
        for (const machine of service.machines) {
          const known: Known = new Map();
          for (const template of service.templates.values()) {
            if (!baseline.healthy.has(template.step.name) || !isReady(template, known, service)) continue;
            yield async () => {
              const sent = await player.play(template, known, { ...caller, machine });
              if (sent.refusal === undefined) known.set(template.step.name, sent);
              return sent;
            };
          }
        }
      },
    };
  });

/**
 * A recording does not say what a write does, so nothing is expected of a resource that another write may
 * have touched.
 */
function expectationsOf(
  played: readonly Played[],
  { durable, deleting, service }: ReplayBaseline,
): Expectation[] {
  // Even a 4xx may have had an effect, since many handlers return 400 for any database error.
  const writes = played.filter(({ template, reply }) => !template.isRead && reply.status !== 401);
  if (writes.some(({ template, refusal }) => template.isRefused === true && refusal === undefined)) return [];
  const named = new Map(
    writes.map((write) => [
      write,
      new Set([
        ...write.request.path.split("/"),
        ...textsIn([write.input, write.request.query, write.request.body]),
      ]),
    ]),
  );
  // An id taken from a list may be any field of the resource, so such writes are compared against all fields.
  const isList = ({ template }: Played): boolean => template.isRead && linksTo(template, service).length > 0;
  const fromLists = new Set(writes.filter(({ sources }) => [...sources.values()].some(isList)));
  return writes.flatMap((resource): Expectation[] => {
    const { template, parts } = resource;
    if (!durable.has(template.step.name) || resource.refusal !== undefined || resource.end === Infinity)
      return [];
    const lineage = lineageOf(resource);
    const ids = lineage.flatMap((each) =>
      linksTo(each.template, service).flatMap((link) => locate(each.parts, link, each.shift)?.value ?? []),
    );
    const all = [...ids, ...leavesOf(parts.body).map(([, value]) => value)];
    const reaches = (write: Played): boolean => {
      const isSibling = write.template.kind === template.kind && write.template.step.method === "POST";
      return (
        write.end > resource.start &&
        !lineage.includes(write) &&
        !isSibling &&
        (fromLists.has(write) ? all : ids).some((value) => named.get(write)?.has(String(value)))
      );
    };
    const others = writes.filter(reaches);
    if (others.length === 0)
      return leavesOf([parts.sent, parts.body]).some(([name]) => EXPIRY.test(name)) ? [] : [[resource]];
    const deletion = others.findLast(
      (write) =>
        deleting.has(write.template.step.name) &&
        write.refusal === undefined &&
        subjectOf(write) === resource,
    );
    const isLast =
      deletion !== undefined &&
      deletion.end < Infinity &&
      others.every((write) => write.end < deletion.start || deleting.has(write.template.step.name));
    return isLast ? [[resource, deletion]] : [];
  });
}

const quoted = ({ template: { label }, request, operation, reply: { status }, refusal }: Sent): Quoted => ({
  label,
  request: label.replace(/ \S+/, () => ` ${request.path}`),
  operation,
  status,
  response: refusal ?? `HTTP ${status}`,
});
