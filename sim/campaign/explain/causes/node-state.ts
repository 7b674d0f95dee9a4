/** Reads a node's variables through the probes, without running any of the policy's code. */
import type { SourcePlace } from "../../../engine/contract/source-trace.ts";
import type { SystemNode } from "../../../engine/contract/system-node.ts";
import type { Accessor } from "../../../engine/instrument/probed-recording.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";

/** A variable of a factory function, or a field of an object, that a node created when it started. */
export interface Variable {
  readonly name: string;
  readonly declaredAt: SourcePlace;
  /** Returns undefined before the declaration has run. */
  readonly get: () => unknown;
  /** Absent for a constant. */
  readonly set?: ((value: unknown) => void) | undefined;
}

type Fields = Record<string, unknown>;

/** The instances of the policy's own classes, with their private fields. Other instances are not entered. */
const ownInstances = new WeakMap<object, readonly Accessor[]>();

export function noteInstance(instance: object, privateFields: readonly Accessor[]): void {
  ownInstances.set(instance, [...(ownInstances.get(instance) ?? []), ...privateFields]);
}

/** The state of one incarnation of a node. */
export class NodeState {
  readonly machine: string;
  readonly previous: NodeState | undefined;
  /** The kernel step in which the policy was created. Only what that step declares is state. */
  creationStep: number | undefined;
  node: SystemNode | undefined;
  isDown = false;
  private readonly declared: Variable[] = [];
  private readonly instances = new Map<object, SourcePlace>();

  constructor(machine: string, previous: NodeState | undefined) {
    this.machine = machine;
    this.previous = previous;
  }

  declare(file: number, accessors: readonly Accessor[]): void {
    for (const [name, line, get, set] of accessors)
      this.declared.push({ name, declaredAt: [file, line], get: () => tryOr(get, undefined), set });
  }

  addInstance(instance: object, classAt: SourcePlace): void {
    this.instances.set(instance, classAt);
  }

  /** An object that the node created at its start is represented by its fields. */
  variables(): Variable[] {
    const fields = [...this.instances].flatMap(([instance, declaredAt]) =>
      fieldNames(instance).map((name) => ({
        name,
        declaredAt,
        get: () => (instance as Fields)[name],
        set: (value: unknown) => void Reflect.set(instance, name, value),
      })),
    );
    return [...this.declared, ...fields].filter(({ get }) => !this.instances.has(get() as object));
  }

  /**
   * The variables, with each plain object replaced by its properties, which have names such as `state.term`.
   */
  fields(): Variable[] {
    return this.variables().flatMap((variable) => fieldsOf(variable));
  }
}

const FIELD_DEPTH_MAX = 3;

function fieldsOf(variable: Variable, depth = 1): Variable[] {
  const value = variable.get();
  if (!isRecord(value) || depth === FIELD_DEPTH_MAX) return [variable];
  return Array.from(entriesOf(value) ?? [], ([key]) => String(key)).flatMap((key) =>
    fieldsOf(
      {
        name: `${variable.name}.${key}`,
        declaredAt: variable.declaredAt,
        get: () => value[key],
        set: (part) => void Reflect.set(value, key, part),
      },
      depth + 1,
    ),
  );
}

const fieldNames = (value: object): string[] =>
  Object.keys(value).filter((name) => Object.getOwnPropertyDescriptor(value, name)?.get === undefined);

const isRecord = (value: unknown): value is Fields =>
  typeof value === "object" &&
  value !== null &&
  [Object.prototype, null].includes(Object.getPrototypeOf(value));

/** The keys and values of a collection or an object, or null for anything whose inside is not state. */
export function entriesOf(value: unknown): Iterable<readonly [unknown, unknown]> | null {
  if (typeof value !== "object" || value === null) return null;
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return value.entries();
  const privateFields = ownInstances.get(value);
  if (privateFields === undefined && !isRecord(value)) return null;
  return [
    ...fieldNames(value).map((name) => [name, (value as Fields)[name]] as const),
    ...(privateFields ?? []).map(([name, , get]) => [name, tryOr(get, undefined)] as const),
  ];
}

/** Calls `visit` for a value and for each of its parts, until it returns true. Returns whether it did. */
export function somePart(root: unknown, visit: (part: unknown, key?: unknown) => boolean): boolean {
  const seen = new Set<unknown>();
  const open = [root];
  if (visit(root)) return true;
  for (const value of open) {
    for (const [key, part] of entriesOf(value) ?? []) {
      if (visit(part, key)) return true;
      if (typeof part === "object" && seen.size < seen.add(part).size) open.push(part);
    }
  }
  return false;
}

/** A copy of a value as plain data, with a description in place of everything that is not data. */
export function asData(value: unknown, depth = 4): unknown {
  if (typeof value === "function") return "a function";
  if (typeof value === "bigint" || typeof value === "symbol") return String(value);
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (typeof value !== "object" || value === null) return value;
  const entries = depth === 0 ? null : entriesOf(value);
  if (entries === null) return "an object";
  const parts = Array.from(
    entries,
    ([key, part]) => [String(asData(key, 0)), asData(part, depth - 1)] as const,
  );
  return Array.isArray(value) || value instanceof Set
    ? parts.map(([, part]) => part)
    : Object.fromEntries(parts);
}
