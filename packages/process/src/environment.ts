import { type Clock, createSystemClock } from "@phyxius/clock";
import { requireFunction } from "@phyxius/clock/argument-checks";
import { type GenerateProcessId, type ProcessId, createProcessId } from "./process-id.ts";
import type { EmitFn, ProcessJournal, SupervisorOptions } from "./types.ts";

export class ProcessEnvironment {
  declare readonly emit: EmitFn | undefined;
  declare readonly journal: ProcessJournal | undefined;
  declare readonly random: (() => number) | undefined;
  declare readonly givenClock: Clock | undefined;
  declare private readonly generateId: GenerateProcessId;
  declare private systemClock: Clock | undefined;

  constructor(options: SupervisorOptions, countedId: GenerateProcessId) {
    const { clock, emit, journal, random, generateId } = options;
    if (emit !== undefined) requireFunction("options.emit", emit);
    if (random !== undefined) requireFunction("options.random", random);
    if (generateId !== undefined) requireFunction("options.generateId", generateId);
    this.givenClock = clock;
    this.systemClock = undefined;
    this.emit = emit;
    this.journal = journal;
    this.random = random;
    this.generateId = generateId === undefined ? countedId : (name) => createProcessId(generateId(name));
  }

  /** The given clock or, if there is none, a system clock that is created on first use. */
  get clock(): Clock {
    return this.givenClock ?? (this.systemClock ??= createSystemClock());
  }

  idFor(name: string): ProcessId {
    return this.generateId(name);
  }
}
