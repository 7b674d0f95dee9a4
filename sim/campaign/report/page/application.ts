import { focusOf } from "./axis.ts";
import { createCallsView } from "./calls/calls-view.ts";
import type { PageStory } from "./calls/payload.ts";
import type { Select, Target } from "./calls/rows.ts";
import { showDetail } from "./detail.ts";
import { byId, copyAndSay, element, onClick } from "./dom.ts";
import { showExplanation } from "./explanation-view.ts";
import { bindKeys } from "./keyboard.ts";
import { showLegend } from "./legend.ts";
import { createOrderView } from "./order-view.ts";
import type { PageOperation, PageViolation } from "./payload.ts";
import type { RunModel } from "./run-model.ts";
import {
  chainTo,
  EVERYTHING,
  type Filter,
  maskOf,
  nextStep,
  NOTHING,
  search,
  searchCalls,
  type Selection,
} from "./selection.ts";
import { createStateHistory } from "./states.ts";
import { createTableView } from "./table-view.ts";
import { bindTheme } from "./theme.ts";
import { createTimeline } from "./timeline.ts";
import { createViolationsView } from "./violations.ts";

/** Creates the page's views, and keeps them in step with the current selection and filter. */
export function startApplication(model: RunModel): void {
  const { payload } = model;
  const states = createStateHistory(payload.states);
  let selection: Selection = NOTHING;
  let filter: Filter = EVERYTHING;
  let mask = maskOf(model, filter);
  let shown = shownEvents();

  const isFiltered = (): boolean => filter.machine !== null || filter.key !== null || filter.kind !== null;
  const timeline = createTimeline(
    model,
    () => ({ selection, mask, filter, isFiltered: isFiltered() }),
    selectTarget,
  );
  const calls = payload.programs && createCallsView(model, payload.programs, selectTarget);
  const table = createTableView(model, (event) => select(event));
  const orders = createOrderView(model, (operation) => selectOperation(operation));

  const violations = createViolationsView(model, {
    look: lookAt,
    select: (operation, { operations }) => selectOperation(operation, new Set(operations)),
  });

  function shownEvents(): number[] {
    const events: number[] = [];
    for (let event = 0; event < model.count; event++) if (mask[event] === 1) events.push(event);
    return events;
  }

  function select(event: number, lit?: ReadonlySet<number>): void {
    if (event < 0 || event >= model.count) return;
    const own = payload.operations.findIndex(({ id }) => id === model.activity(event));
    const chosen = lit ?? (selection.lit.size > 1 ? selection.lit : new Set(own < 0 ? [] : [own]));
    show({ ...selection, event, call: null, chain: chainTo(model, event), lit: chosen });
    timeline.reveal(model.timeUs[event] ?? 0, model.machine[event] ?? -1, event);
  }

  function selectTarget(target: Target): void {
    const call = payload.programs?.calls[target.call ?? -1];
    if (call === undefined) return select(target.event);
    show({ ...selection, event: call.sentAt.event, call: call.id, chain: [] });
    timeline.reveal(call.sentAt.timeUs, call.from);
  }

  function show(next: Selection): void {
    selection = next;
    showDetail(model, states, selection, (other) => select(other));
    calls?.show(selection);
    table.show(shown, selection.event);
  }

  /** Zooms to the story's calls, from first to last. Faults are ignored, because they may have started much earlier. */
  function lookAtStory({ steps, call }: PageStory): void {
    // Show only the operation that the fault hit, because a trial's retry comes minutes later.
    const { operation } = steps.find(({ mark }) => mark !== "") ?? {};
    const shownSteps = steps.filter((step) => operation === undefined || step.operation === operation);
    const timesUs = shownSteps.flatMap((step) => {
      const { sentAt, answeredAt, endedAt } = payload.programs?.calls[step.call ?? -1] ?? {};
      return step.machine === null
        ? []
        : [step, sentAt, answeredAt, endedAt].flatMap((at) => at?.timeUs ?? []);
    });
    selectTarget({ call, event: steps.at(-1)?.event ?? -1 });
    const [from, to] = [Math.min(...timesUs), Math.max(...timesUs)];
    if (to > from) timeline.show(from - (to - from) * 0.12, to + (to - from) * 0.25);
  }

  function selectOperation(operation: PageOperation, lit?: ReadonlySet<number>): void {
    const event = operation.returnEvent ?? operation.callEvent;
    if (event !== null) select(event, lit);
  }

  /** Selects a violation, and zooms to its counterexample's operations with a small margin. */
  function lookAt(violation: PageViolation): void {
    const { operations, event, key, story } = violation;
    selection = { ...selection, story, lit: new Set(operations) };
    calls?.showStory(story);
    violations.show(violation);
    const proof = operations.map((place) => payload.operations[place]).filter((found) => found !== undefined);
    const from = Math.min(...proof.map(({ callUs }) => callUs));
    const to = Math.max(...proof.map(({ callUs, returnUs }) => returnUs ?? callUs));
    if (proof.length > 0) timeline.show(from - (to - from) * 0.12, to + (to - from) * 0.12);
    if (event !== null) select(event, new Set(operations));
    timeline.focusOn(focusOf(model, violation));
    if (key !== null) orders.show(key);
    if (story !== null) lookAtStory(story);
  }

  function setFilter(next: Filter): void {
    filter = next;
    mask = maskOf(model, filter);
    shown = shownEvents();
    byId("found", HTMLElement).textContent = isFiltered()
      ? `${shown.length} of ${model.count} events are shown`
      : "";
    table.show(shown, selection.event);
    timeline.redraw();
  }

  showHead(model);
  showLegend(model);
  showExplanation(model, (event) => select(event));
  bindFilters(model, () => filter, setFilter);
  bindSearch(
    model,
    () => mask,
    () => filter,
    selectTarget,
  );
  onClick(byId("zoom-in", HTMLElement), () => timeline.zoom(2));
  onClick(byId("zoom-out", HTMLElement), () => timeline.zoom(0.5));
  onClick(byId("zoom-all", HTMLElement), () => timeline.show(0, payload.endUs * 1.04));
  bindKeys({
    model,
    timeline,
    select,
    stepStory(by) {
      const steps = selection.story?.steps ?? model.steps.map(({ event }) => ({ event, call: null }));
      const next = nextStep(steps, selection, by);
      if (next !== undefined) selectTarget(next);
    },
    selected: () => selection.event,
    mask: () => mask,
    copyLine: () => byId("copy", HTMLElement).click(),
    copyPlan: () => byId("copy-plan", HTMLElement).click(),
    violation: () => {
      const [first] = payload.violations;
      if (first !== undefined) lookAt(first);
    },
  });
  bindTheme(() => timeline.recolour());
  showDetail(model, states, selection, (event) => select(event));
  table.show(shown, -1);
  const explained = payload.violations[payload.explanation?.violation ?? -1];
  const worst = linkedViolation(payload.violations) ?? explained ?? payload.violations[0];
  if (worst === undefined) timeline.redraw();
  else lookAt(worst);
}

/**
 * The violation named in the URL. The campaign page links to `#invariant=NAME`, and adds `summary` if the run has several
 * violations.
 */
function linkedViolation(violations: readonly PageViolation[]): PageViolation | undefined {
  const fields = new URLSearchParams(location.hash.slice(1));
  const named = violations.filter(({ invariant }) => invariant === fields.get("invariant"));
  return named.find(({ summary }) => summary === fields.get("summary")) ?? named[0];
}

function showHead({ payload }: RunModel): void {
  const { violationCount, brokenCount: broken, scenario, policy, seed } = payload;
  const verdict = byId("verdict", HTMLElement);
  const many = (count: number): string => `${count} violation${count === 1 ? "" : "s"}`;
  verdict.className = `verdict ${broken > 0 ? "bad" : violationCount > 0 ? "notable" : "good"}`;
  verdict.textContent =
    broken > 0
      ? `${many(broken)} of guarantees${violationCount > broken ? `, and ${violationCount - broken} expected` : ""}`
      : violationCount > 0
        ? `${many(violationCount)}, all expected`
        : "No violation";
  byId("name", HTMLElement).textContent = `${scenario} · ${policy} · seed ${seed}`;
  byId("command", HTMLElement).textContent = payload.command;
  const [copyLine, copyPlan] = [byId("copy", HTMLButtonElement), byId("copy-plan", HTMLButtonElement)];
  onClick(copyLine, () => void copyAndSay(copyLine, payload.command));
  onClick(copyPlan, () => void copyAndSay(copyPlan, payload.plan));
  const facts = [...payload.facts, ["trace hash", `${payload.traceHash.slice(0, 16)}…`]] as const;
  byId("facts", HTMLElement).replaceChildren(
    ...facts.map(([name, text]) => element("div", {}, element("dt", {}, name), element("dd", {}, text))),
  );
  byId("plan", HTMLElement).textContent = payload.plan;
}

function bindFilters({ payload }: RunModel, current: () => Filter, set: (filter: Filter) => void): void {
  const { keyNames, kinds } = payload.events;
  /** @param choose receives the index of the selected name, or -1 for "all" */
  const bind = (
    id: string,
    names: readonly string[],
    choose: (place: number) => Partial<Filter>,
    values = names,
  ): void => {
    const list = byId(id, HTMLSelectElement);
    const options = names.map((name, place) => element("option", { value: values[place] ?? "" }, name));
    list.replaceChildren(element("option", { value: "" }, "all"), ...options);
    list.addEventListener("change", () => set({ ...current(), ...choose(list.selectedIndex - 1) }));
  };
  const places = payload.machines.map((_, place) => String(place));
  bind("filter-machine", payload.machines, (place) => ({ machine: place < 0 ? null : place }), places);
  bind("filter-key", keyNames, (place) => ({ key: keyNames[place] || null }));
  if (keyNames.length === 0) byId("filter-key", HTMLElement).closest("label")?.remove();
  const offered = [
    ...(payload.programs === null ? [] : ["call"]),
    ...[...new Set(kinds.map((kind) => kind.split(".")[0] ?? kind))].sort(),
    ...kinds.filter((kind) => kind.includes(".")).toSorted(),
  ];
  bind("filter-kind", offered, (place) => ({ kind: offered[place] ?? null }));
}

function bindSearch(model: RunModel, mask: () => Uint8Array, filter: () => Filter, select: Select): void {
  const input = byId("search", HTMLInputElement);
  const found = byId("found", HTMLElement);
  let matches: Target[] = [];
  let place = -1;
  let searched: Uint8Array | null = null;
  const look = (): void => {
    searched = mask();
    matches =
      input.value === ""
        ? []
        : [
            ...search(model, searched, input.value).map((event) => ({ event, call: null })),
            ...searchCalls(model, filter(), input.value),
          ].sort((a, b) => a.event - b.event);
    place = -1;
    found.textContent = input.value === "" ? "" : matches.length === 0 ? "nothing found" : "";
  };
  const go = (step: number): void => {
    // Search again if the filter has changed since the last search.
    if (input.value !== "" && searched !== mask()) look();
    if (matches.length === 0) return;
    place = place < 0 && step < 0 ? matches.length - 1 : (place + step + matches.length) % matches.length;
    const match = matches[place];
    found.textContent = `${place + 1} of ${matches.length} found; Enter goes to the next, Shift + Enter back`;
    if (match !== undefined) select(match);
  };
  input.addEventListener("input", () => {
    look();
    if (matches.length > 0) go(1);
  });
  input.addEventListener("keydown", (event) => {
    if (event.key === "Enter") go(event.shiftKey ? -1 : 1);
  });
}
