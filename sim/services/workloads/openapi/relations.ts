/** Which resources a write may reach, judged by the ids in requests and responses. In doubt, it may. */
import { type Created, type Exchange, isChange } from "./exchange.ts";
import { leavesOf, plainName, stemOf } from "./json.ts";

export interface Relations {
  names(write: Exchange, resource: Created): boolean;
  /** Returns whether a write may reach the resource, or one that it belongs to. */
  writesTo(resource: Created): (write: Exchange) => boolean;
  shareParent(a: Created, b: Created): boolean;
}

export function createRelations(writes: readonly Exchange[], creations: readonly Created[]): Relations {
  const kinds = new Set(
    writes.flatMap(({ route }) => [route.creates?.kind, ...route.slots.map(({ kind }) => kind)]),
  );
  const keyOf = ({ route, created }: Created): string => `${route.creates?.kind}/${created.id}`;
  const created = new Set(writes.map(({ route }) => route.creates?.kind));

  /** Tables count their rows alike, so a number stands for one kind of resource if its name says which. */
  function keysOf(kind: string, value: unknown): string[] {
    const isKnown = created.has(kind) && /^\d+$/.test(String(value));
    return (isKnown ? [kind] : [...kinds]).map((each) => `${each}/${String(value)}`);
  }

  const inPath = ({ route, input }: Exchange): string[][] =>
    route.slots.map(({ kind, name }) => keysOf(kind, input.path?.[name]));

  /** @param own the kind of the outermost `id` */
  function inData(data: unknown, own: string): string[] {
    const leaves = leavesOf(data).map(([name, value]) => [plainName(name), value] as const);
    const ownAt = leaves.findIndex(([name]) => name === "id");
    return leaves.flatMap(([name, value], at) => {
      const kind = at === ownAt ? own : stemOf(name.replace(/ids?$/, ""));
      const isReference =
        kinds.has(kind) ||
        /ids?$|^parent|^owner|^author$|^$/.test(name) ||
        (typeof value === "string" && creations.some((each) => each.created.id === value));
      // The `userId` of a note names no other note, also if no route is about users.
      const isOfUser = name === "userid" && !/user|account|member|profile|customer/.test(own);
      return isReference ? keysOf(kind, value).filter((key) => !isOfUser || !key.startsWith(`${own}/`)) : [];
    });
  }

  const sentBy = ({ route, input }: Exchange): string[] =>
    inData([input.query, input.body], route.creates ? "" : route.kind);
  const mentions = new Map(
    writes.map((write) => [
      write,
      [...inPath(write).flat(), ...sentBy(write), ...inData(write.body, write.route.kind)],
    ]),
  );
  /** `PATCH /lists/1/tasks/2` changes the task. `POST /lists/1/merge` may change all that it names. */
  const targets = new Map(
    writes
      .filter(isChange)
      .map((write) => [
        write,
        write.route.isItem ? (inPath(write).at(-1) ?? []) : [...inPath(write).flat(), ...sentBy(write)],
      ]),
  );

  /** By resource, what it may belong to. */
  const owners = new Map<string, string[]>();
  for (const [write, keys] of [
    ...targets,
    ...creations.map((each): [Exchange, string[]] => [each, [keyOf(each)]]),
  ])
    for (const key of keys) owners.set(key, [...(owners.get(key) ?? []), ...(mentions.get(write) ?? [])]);

  return {
    names: (write, resource) => targets.get(write)?.includes(keyOf(resource)) === true,
    shareParent: (a, b) => sentBy(a).some((key) => sentBy(b).includes(key)),
    writesTo(resource) {
      const related = new Set([keyOf(resource)]);
      for (const key of related) for (const owner of owners.get(key) ?? []) related.add(owner);
      return (write) => {
        const keys = targets.get(write) ?? [];
        if (keys.some((key) => related.has(key))) return true;
        // A deletion may also take along what its target refers to, such as the address of an order.
        if (write.route.method === "DELETE" && write.route.isItem)
          return keys.some((key) => owners.get(key)?.includes(keyOf(resource)));
        // A write to the whole collection, such as `POST /tasks/purge`.
        const isBulk =
          targets.has(write) && !write.route.isItem && !/search|query|count/i.test(write.route.path);
        return (
          isBulk &&
          creations.some(
            (each) =>
              related.has(keyOf(each)) &&
              write.route.slots.length <= each.route.slots.length &&
              write.path.startsWith(each.path),
          )
        );
      };
    },
  };
}
