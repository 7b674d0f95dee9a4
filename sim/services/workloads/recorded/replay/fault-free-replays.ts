/**
 * Replays a recording without faults, on a new system each time, to learn how to send its requests and what
 * to expect.
 */
import { givenSecrets } from "../../../../engine/text/secrets.ts";
import { type Client, onceWithoutFaults, type WorkloadContext } from "../../generated-workload.ts";
import { isMessage } from "../../sockets/methods.ts";
import type { RecordedStep } from "../script/script.ts";
import { type ReplayBaseline, callerOf, measureBaseline, replayOnce } from "./baseline.ts";
import { type ConfirmedLinks, confirmLinks } from "./confirm-links.ts";
import {
  type Behaviours,
  differingFrom,
  rejectionsWithoutEffect,
  observeFaithfully,
  withNeededValues,
} from "./faithful-values.ts";
import type { Origins } from "./find-links.ts";
import { onOpenConnections, subscriptionsIn, withSubscriptions } from "./subscriptions.ts";

interface ReplaySettings {
  /** The names in the requests' `{{env.NAME}}` placeholders. */
  readonly variableNames: readonly string[];
  /** Looks up such a name, given the service's environment. */
  readonly variableOf: (name: string, env: Readonly<Record<string, string>>) => string | undefined;
  /** A running simulation cannot restart the system, so the optional replays are skipped there. */
  readonly isInsideRun: boolean;
}

export async function replayWithoutFaults(
  chosen: readonly RecordedStep[],
  context: WorkloadContext,
  { variableNames, variableOf, isInsideRun }: ReplaySettings,
) {
  const { machines, port, variants } = context;

  function serviceOf(variant: string) {
    const env = context.envOf(variant);
    const values = new Map<string, string>();
    for (const name of variableNames.flatMap((each) => [each, `${each}_2`])) {
      const value = variableOf(name, env);
      if (!value) continue;
      values.set(name, value);
      if (value !== env[name]) givenSecrets.add(value);
    }
    const service = { machines, port, variable: (name: string) => values.get(name) };
    const origins = originsOf(env, machines[0], port);
    const run = <T>(purpose: string, steps: readonly RecordedStep[], work: (client: Client) => Promise<T>) =>
      onceWithoutFaults(context, variant, { key: [purpose, steps, [...values]], shared: steps }, work);
    return { service, origins, run };
  }

  /**
   * @param faithful if given, a replay that differs from it ends early, without a baseline, since other
   * values
   *   will be tried
   */
  async function tryReplay(
    steps: readonly RecordedStep[],
    variant: string,
    {
      confirmed,
      faithful,
    }: { readonly confirmed?: ConfirmedLinks | undefined; readonly faithful?: Behaviours },
  ): Promise<{ behaviours: Behaviours; baseline?: ReplayBaseline }> {
    const { service, origins, run } = serviceOf(variant);
    const purpose = faithful ? "tried" : confirmed ? "corrected" : "recorded";
    // Only plain data is stored for later commands, so the service's `variable` function is added afterwards.
    const { behaviours, measured } = await run(purpose, steps, async (client) => {
      const first = await replayOnce(client, steps, service, origins);
      if (faithful && differingFrom(faithful, first.behaviours, steps).length > 0)
        return { behaviours: first.behaviours, measured: null };
      const { service: learned, ...rest } = await measureBaseline(client, steps, first, confirmed);
      return { behaviours: first.behaviours, measured: { ...rest, templates: learned.templates } };
    });
    if (measured === null) return { behaviours };
    const { templates, ...rest } = measured;
    return { behaviours, baseline: { ...rest, service: { ...service, templates } } };
  }

  async function replay(
    steps: readonly RecordedStep[],
    variant: string,
    confirmed?: ConfirmedLinks,
  ): Promise<ReplayBaseline> {
    return (await tryReplay(steps, variant, { confirmed })).baseline as ReplayBaseline;
  }

  /**
   * Tests the ids that may have been taken from the wrong response, and measures the baseline again if any
   * was wrong.
   */
  async function withConfirmedLinks(baseline: ReplayBaseline, variant: string): Promise<ReplayBaseline> {
    const { doubtfulLinks } = baseline;
    if (doubtfulLinks === null || isInsideRun) return baseline;
    const { service, run } = serviceOf(variant);
    const found = await run("links", steps, (client) =>
      confirmLinks(client, service, doubtfulLinks, callerOf(client, service)),
    );
    const corrected = found.corrections.size === 0 ? baseline : await replay(steps, variant, found);
    return { ...corrected, unconfirmed: found.unconfirmed };
  }

  function observe(steps: readonly RecordedStep[]): Promise<Behaviours> {
    const { service, origins, run } = serviceOf(variants[0]);
    return run(
      "behaviours",
      steps,
      async (client) => (await replayOnce(client, steps, service, origins)).behaviours,
    );
  }

  const subscriptions = chosen.some(({ method }) => isMessage(method))
    ? subscriptionsIn(await replay(onOpenConnections(chosen), variants[0]))
    : [];
  const subscribed = withSubscriptions(chosen, subscriptions);
  const faithful: Behaviours = isInsideRun ? new Map() : await observeFaithfully(subscribed, observe);
  const idle = rejectionsWithoutEffect(subscribed, faithful);
  const simplified = subscribed.filter((step) => !idle.includes(step));
  const tried = new Map<readonly RecordedStep[], ReplayBaseline | undefined>();
  async function tryValues(candidate: readonly RecordedStep[]): Promise<Behaviours> {
    const { behaviours, baseline } = await tryReplay(candidate, variants[0], { faithful });
    tried.set(candidate, baseline);
    return behaviours;
  }
  const { steps, differing } = await withNeededValues(
    simplified,
    { faithful, simplified: await tryValues(simplified) },
    tryValues,
  );
  const baselines = new Map<string, ReplayBaseline>();
  for (const variant of variants) {
    const baseline =
      (variant === variants[0] ? tried.get(steps) : undefined) ?? (await replay(steps, variant));
    baselines.set(variant, await withConfirmedLinks(baseline, variant));
  }
  return { steps, baselines, idle, differing };
}

export function originsOf(env: Readonly<Record<string, string>>, machine: string, port: number): Origins {
  const named = Object.entries(env).flatMap(([name, value]) =>
    /ORIGIN|(?:^|APP|BASE|PUBLIC|SITE|AUTH|FRONTEND|CLIENT|WEB|ROOT|SERVER|EXTERNAL)_?UR[LI]/i.test(name)
      ? value.split(",")
      : [],
  );
  const originsIn = (urls: readonly string[]): string[] => [
    ...new Set(urls.flatMap((url) => (/^https?:/.test(url) && URL.canParse(url) ? new URL(url).origin : []))),
  ];
  // Prefer the service's own URLs, because a variable such as `BILLING_BASE_URL` may point to another
  // service.
  const isOwn = (url: string): boolean =>
    originsIn([url]).some((each) => each.endsWith(`:${port}`) || each.includes("//localhost"));
  const configured = originsIn([...named.filter(isOwn), `http://localhost:${port}`]);
  const others = originsIn([...named, `https://${machine}:${port}`, `http://127.0.0.1:${port}`]);
  return { configured, others: others.filter((each) => !configured.includes(each)) };
}
