/**
 * Estimates which resources a write may affect, from the ids in requests and responses. When in doubt, it
 * assumes an effect.
 */
import { pushTo } from "../../../engine/kernel/collections.ts";
import { type Created, type Exchange, isChange } from "./exchange.ts";
import { indexBy } from "./index-by.ts";
import { leavesOf, plainName, stemOf } from "./json.ts";

export interface Relations {
  /** The writes that directly target the resource. */
  naming(resource: Created): readonly Exchange[];
  /**
   * Returns a lookup of the writes that may affect a resource or its owner. It yields at least the first two
   * with different labels, so that the caller can exclude one label and still know the first remaining write.
   */
  reaching(
    writes: readonly Exchange[],
    labelOf: (write: Exchange) => unknown,
  ): (resource: Created) => readonly Exchange[];
  shareParent(a: Created, b: Created): boolean;
}

/**
 * The resources that an id may refer to, as keys such as `note/7`. Equal mentions share one array, so they
 * compare by identity.
 */
type Mention = readonly string[];

/**
 * Stands for any resource kind in a key such as `note/7`, when a request does not reveal the kind of its id.
 */
const OTHER_KINDS = "*";

export function createRelations(writes: readonly Exchange[], creations: readonly Created[]): Relations {
  const kinds = new Set(
    writes.flatMap(({ route }) => [route.creates?.kind, ...route.slots.map(({ kind }) => kind)]),
  );
  const keyOf = ({ route, created }: Created): string => `${route.creates?.kind}/${created.id}`;
  const created = new Set(writes.map(({ route }) => route.creates?.kind));
  const ids = new Set(creations.map((each) => each.created.id));
  const known = new Map<string, string[]>();
  /** Maps each id to the resource keys, such as `note/7`, that requests have mentioned with it. */
  const named = new Map<string, string[]>();
  const open: { readonly keys: string[]; readonly id: string; readonly except: string | undefined }[] = [];

  function exactly(kind: string | undefined, id: string): Mention {
    const key = `${kind}/${id}`;
    if (!known.has(key)) pushTo(named, id, key);
    return known.get(key) ?? (known.set(key, [key]).get(key) as Mention);
  }

  /**
   * Numeric ids repeat across tables, so a number refers to a single resource kind if its field name
   * identifies that kind.
   */
  function mentionOf(kind: string, value: unknown, except?: string): Mention {
    const id = String(value);
    if (created.has(kind) && /^\d+$/.test(id)) return exactly(kind, id);
    const name = `${OTHER_KINDS} but ${except}/${id}`;
    const keys = known.get(name) ?? [`${OTHER_KINDS}/${id}`];
    if (!known.has(name)) open.push({ keys, id, except });
    known.set(name, keys);
    return keys;
  }

  // Treat an id configured in the `ids` option as belonging to any kind, since the configuration may name the
  // wrong table.
  const inPath = ({ route, input }: Exchange): Mention[] =>
    route.slots.map(({ kind, name }) =>
      mentionOf(route.idKinds?.has(name) ? OTHER_KINDS : kind, input.path?.[name]),
    );

  /** @param own the resource kind that the outermost `id` field belongs to */
  function inData(data: unknown, own: string): Mention[] {
    const leaves = leavesOf(data).map(([name, value]) => [plainName(name), value] as const);
    const ownAt = leaves.findIndex(([name]) => name === "id");
    return leaves.flatMap(([name, value], at) => {
      const kind = at === ownAt ? own : stemOf(name.replace(/ids?$/, ""));
      const isReference =
        kinds.has(kind) ||
        /ids?$|^parent|^owner|^author$|^$/.test(name) ||
        (typeof value === "string" && ids.has(value));
      // A note's `userId` never refers to another note, even if the API has no user routes.
      const isOfUser = name === "userid" && !/user|account|member|profile|customer/.test(own);
      return isReference ? [mentionOf(kind, value, isOfUser ? own : undefined)] : [];
    });
  }

  const sentBy = ({ route, input }: Exchange): Mention[] => [
    ...inData([input.query, input.body], route.creates ? "" : route.kind),
    ...leavesOf(route.idKinds && [input.query, input.body])
      .filter(([name]) => route.idKinds?.has(name))
      .map(([, value]) => mentionOf(OTHER_KINDS, value)),
  ];
  /**
   * The resources that each write may change: for `PATCH /lists/1/tasks/2` the task, for
   * `POST /lists/1/merge` any id it sends.
   */
  const targets = new Map(
    writes
      .filter(isChange)
      .map((write) => [
        write,
        write.route.isItem ? inPath(write).slice(-1) : [...inPath(write), ...sentBy(write)],
      ]),
  );
  /**
   * Possible ownership: a resource that a write changed or created may belong to any resource that the write
   * mentions.
   */
  const links = [
    ...targets,
    ...creations.map((each) => [each, [exactly(each.route.creates?.kind, each.created.id)]] as const),
  ].map(([write, owned]) => ({
    owned,
    owners: [...inPath(write), ...sentBy(write), ...inData(write.body, write.route.kind)],
  }));
  for (const { keys, id, except } of open)
    keys.push(...(named.get(id) ?? []).filter((key) => key !== `${except}/${id}`));

  const mentionsOf = indexBy<string, Mention>(known.values(), (keys) => keys);
  const linksFrom = indexBy(links, ({ owners }) => owners);
  const linksTo = indexBy(links, ({ owned }) => owned);
  const changesOf = indexBy(targets.keys(), (write) => targets.get(write) ?? []);
  const creationsAt = indexBy(creations, ({ path }) => [path]);

  /** The resources that a write to a whole collection, such as `POST /tasks/purge`, may change. */
  function inCollections(write: Exchange): string[] {
    const { route, path } = write;
    if (!targets.has(write) || route.isItem || /search|query|count/i.test(route.path)) return [];
    // A procedure such as `clearCompleted` does not name a resource kind, so it may delete anything.
    if (route.procedure !== undefined && route.method === "DELETE") return creations.map(keyOf);
    return Array.from(path, (_, at) => creationsAt(path.slice(0, at + 1)))
      .flat()
      .filter((each) => route.slots.length <= each.route.slots.length)
      .map(keyOf);
  }

  /**
   * The resources that a deletion may also remove because its target refers to them, such as an order's
   * address.
   */
  function takenAlong(write: Exchange): Set<Mention> {
    const keys =
      write.route.method === "DELETE" && write.route.isItem ? (targets.get(write) ?? []).flat() : [];
    return new Set([...new Set(keys.flatMap(mentionsOf))].flatMap(linksTo).flatMap(({ owners }) => owners));
  }

  return {
    naming: (resource) => mentionsOf(keyOf(resource)).flatMap(changesOf),
    shareParent: (a, b) =>
      sentBy(a)
        .flat()
        .some((key) => sentBy(b).flat().includes(key)),
    reaching(candidates, labelOf) {
      // Mark each write's targets and all that they own. A resource keeps at most two marks, so each link is
      // followed twice at most.
      const [changed, passed, taken] = [createMarks(labelOf), createMarks(labelOf), createMarks(labelOf)];
      for (const write of candidates) {
        const reached: Mention[] = [...(targets.get(write) ?? []), inCollections(write)];
        for (const mention of reached) {
          const keys = changed.add(mention, write) ? mention.filter((key) => changed.add(key, write)) : [];
          for (const owner of keys.flatMap(mentionsOf))
            if (passed.add(owner, write)) for (const { owned } of linksFrom(owner)) reached.push(...owned);
        }
        for (const mention of takenAlong(write)) taken.add(mention, write);
      }
      return (resource) => [...changed.of(keyOf(resource)), ...mentionsOf(keyOf(resource)).flatMap(taken.of)];
    },
  };
}

/**
 * Creates a table that stores, for each resource, the first two writes with different labels that may affect
 * it.
 */
function createMarks(labelOf: (write: Exchange) => unknown) {
  const marks = new Map<string | Mention, Exchange[]>();
  const of = (marked: string | Mention): readonly Exchange[] => marks.get(marked) ?? [];
  function add(marked: string | Mention, write: Exchange): boolean {
    const isNew = of(marked).length < 2 && of(marked).every((each) => labelOf(each) !== labelOf(write));
    if (isNew) pushTo(marks, marked, write);
    return isNew;
  }
  return { of, add };
}
