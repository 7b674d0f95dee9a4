/**
 * Hooks the validation libraries in a simulated program, to report each validated value along with its
 * schema.
 */
import { ignoringErrors } from "../../../engine/kernel/try-or.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { wrapMethod } from "../../nodejs/replacement.ts";
import { type Fields, fieldsOf, listOf, mapFields } from "../../workloads/openapi/json.ts";
import { inputSchema } from "../../workloads/trpc/input-schema.ts";
import { onCall } from "../../workloads/watch-package.ts";
import { noteValidation } from "./body-reads.ts";
import {
  type Decorators,
  ofClass,
  ofJoi,
  ofJsonSchema,
  ofMongoose,
  ofValibot,
  ofYup,
} from "./validator-schemas.ts";

type Call = (...args: never[]) => unknown;
type Exports = Record<string, { readonly prototype: object } | undefined>;
type Patch = (exports: Exports & { readonly prototype: object }, watch: Watch) => void;
interface Described {
  describe(): unknown;
}
interface Ajv {
  getSchema(id: string): { readonly schema: unknown } | undefined;
}
interface Executor {
  readonly validatorOptions?: { readonly groups?: unknown; readonly always?: boolean };
  readonly metadataStorage: {
    getTargetValidationMetadatas(...args: unknown[]): Fields[];
    getTargetValidatorConstraints(target: unknown): Fields[];
  };
}
interface TypeStorage {
  findTypeMetadata(target: unknown, property: string): { typeFunction?(): unknown } | undefined;
}

/**
 * Reports that a value is being validated. The JSON Schema that `convert` returns is memoized under `key`.
 */
type Check = (value: unknown, key: object, convert: () => unknown) => void;

/** The state of the hooks in one start of a program. */
interface Watch {
  readonly check: Check;
  readonly global: Fields;
  /** The `@Type` decorators of class-transformer, once that package has loaded. */
  types?: TypeStorage | undefined;
}

function createCheck(): Check {
  const converted = new WeakMap<object, unknown>();
  let isConverting = false;
  return (value, key, convert) => {
    // Avoid re-entry: Joi's `describe()` validates its own result.
    if (isConverting) return;
    isConverting = true;
    try {
      noteValidation(value, () => memoized(converted, key, convert));
    } catch {
      // A schema that we cannot convert must not cause an error in the program.
    } finally {
      isConverting = false;
    }
  };
}

function zod4(exports: Exports, { check }: Watch): void {
  type Init = (schema: { _zod: { deferred?: Call[] } }, def: unknown) => void;
  const watching =
    (init: Init): Init =>
    (schema, def) => {
      init(schema, def);
      // Defer the hook, because `run` exists only after the constructor has finished.
      (schema._zod.deferred ??= []).push(() =>
        onCall(schema._zod, "run", (_, { value }: Fields) => check(value, schema, () => inputSchema(schema))),
      );
    };
  wrapMethod<(name: string, init: Init, ...rest: unknown[]) => unknown>(
    exports,
    "$constructor",
    (make) =>
      (name, init, ...rest) =>
        make(name, name === "$ZodType" ? watching(init) : init, ...rest),
  );
}

function zod3({ ZodType }: Exports, { check }: Watch): void {
  for (const method of ["safeParse", "safeParseAsync", "~validate"])
    if (method in (ZodType?.prototype ?? {}))
      onCall(ZodType?.prototype, method, (schema: object, value) =>
        check(value, schema, () => inputSchema(schema)),
      );
}

/** Valibot schemas share no prototype, so each one is patched as it is created. */
function valibot(exports: Exports, { check }: Watch): void {
  for (const name of Object.keys(exports))
    if (
      /^(?:(?:strictO|looseO|o)bject|objectWithRest|array|union|variant|intersect|pipe|partial|required|pick|omit)(?:Async)?$/.test(
        name,
      )
    )
      wrapMethod<Call>(exports, name, (make) => (...args) => {
        const schema = make(...args) as Fields;
        if ("~run" in schema)
          onCall(schema, "~run", (self: object, { value }: Fields) =>
            check(value, self, () => ofValibot(self)),
          );
        return schema;
      });
}

function ajv(prototype: object | undefined, { check }: Watch): void {
  for (const method of ["compile", "getSchema"])
    wrapMethod<Call>(
      prototype as object,
      method,
      (original) =>
        function (this: Ajv, ...args) {
          const validate = original.apply(this, args) as (Call & { schema: unknown }) | undefined;
          const convert = () => ofJsonSchema(validate?.schema, (id) => this.getSchema(id)?.schema);
          return (
            validate &&
            new Proxy(validate, {
              apply(target, self, given: unknown[]): unknown {
                check(given[0], target, convert);
                return Reflect.apply(target, self, given);
              },
            })
          );
        },
    );
}

const checkTypeBox = ({ check }: Watch, value: unknown, schema: object, references: unknown): void =>
  check(value, schema, () =>
    ofJsonSchema(schema, (id) =>
      [schema, ...listOf(references)].find((each) => fieldsOf(each)["$id"] === id),
    ),
  );

function classValidator(executor: Executor, value: object, { check, global, types }: Watch): void {
  const { metadataStorage: storage, validatorOptions: { groups, always } = {} } = executor;
  // class-validator 0.13 inserted two parameters before `groups`.
  const options = storage.getTargetValidationMetadatas.length > 3 ? [always, false, groups] : [groups];
  const reflect = global["Reflect"] as { getMetadata?(...args: unknown[]): unknown };
  const decorators: Decorators = {
    of: (target) =>
      storage.getTargetValidationMetadatas(target ?? Object, undefined, ...options).map((each) => ({
        ...each,
        name: storage.getTargetValidatorConstraints(each["constraintCls"])[0]?.["name"] ?? each["type"],
      })),
    typeOf(target, property) {
      const declared = reflect.getMetadata?.("design:type", (target as Call).prototype, property) as
        Call | undefined;
      const type = types?.findTypeMetadata(target, property)?.typeFunction?.() ?? declared;
      return { type, isList: declared?.name === "Array" };
    },
  };
  check(value, Object(value) as object, () => ofClass(value.constructor, decorators));
}

/** The hook for each library, by the path of the module that it patches. */
const PATCHES: readonly (readonly [RegExp, Patch])[] = [
  [/^zod[^/]*\/(?:dist\/\w+\/)?v4\/core\/core\.c?js$/, zod4],
  [/^zod[^/]*\/(?:(?:dist\/\w+\/)?v3\/types\.c?js|lib\/types\.js|lib\/index\.mjs)$/, zod3],
  [/^valibot\/dist\/index\.[cm]?js$/, valibot],
  [/^ajv\/dist\/core\.js$/, (exports, watch) => ajv(exports["default"]?.prototype, watch)],
  [/^ajv\/lib\/ajv\.js$/, ({ prototype }, watch) => ajv(prototype, watch)],
  [
    /^(?:@hapi\/)?joi\/lib\/validator\.js$/,
    (exports, { check }) =>
      onCall(exports, ["entry", "entryAsync"], (_, value, schema: Described) =>
        check(value, schema, () => ofJoi(schema.describe())),
      ),
  ],
  [
    /^yup\/(?:lib\/)?index(?:\.esm)?\.js$/,
    ({ Schema, BaseSchema = Schema }, { check }) =>
      onCall(BaseSchema?.prototype, ["validate", "validateSync"], (schema: Described, value) =>
        check(value, schema, () => ofYup(schema.describe())),
      ),
  ],
  [
    /^@sinclair\/typebox\/(?:build\/\w+\/)?(?:value\/check\/check|errors\/errors)\.m?js$/,
    (exports, watch) =>
      onCall(exports, "Check" in exports ? "Check" : "Errors", (_, schema: object, ...rest: unknown[]) =>
        checkTypeBox(watch, rest.at(-1), schema, rest.at(-2)),
      ),
  ],
  [
    /^@sinclair\/typebox\/(?:build\/\w+\/)?compiler\/compiler\.m?js$/,
    ({ TypeCheck }, watch) =>
      onCall(TypeCheck?.prototype, "Check", (self: { schema: object; references: unknown }, value) =>
        checkTypeBox(watch, value, self.schema, self.references),
      ),
  ],
  [
    /^typebox\/build\/schema\/check\.mjs$/,
    (exports, watch) =>
      onCall(exports, "Check", (_, ...args: object[]) =>
        checkTypeBox(watch, args.at(-1), args.at(-2) ?? {}, []),
      ),
  ],
  [
    /^typebox\/build\/compile\/validator\.mjs$/,
    ({ Validator }, watch) =>
      onCall(Validator?.prototype, "Check", (self: { Type(): object }, value) =>
        checkTypeBox(watch, value, self.Type(), []),
      ),
  ],
  [
    /^class-validator\/(?:cjs\/)?validation\/ValidationExecutor\.js$/,
    ({ ValidationExecutor }, watch) =>
      onCall(ValidationExecutor?.prototype, "execute", (executor: Executor, value: object) =>
        classValidator(executor, value, watch),
      ),
  ],
  [
    /^class-transformer\/(?:cjs\/)?storage\.js$/,
    (exports, watch) => (watch.types = exports["defaultMetadataStorage"] as TypeStorage | undefined),
  ],
  [
    /^mongoose\/lib\/document\.js$/,
    ({ prototype }, { check }) => {
      // `$__buildDoc` receives the values that are passed to the document's constructor.
      for (const method of ["$__buildDoc", "set"])
        onCall(prototype, method, (self: Fields, value) =>
          check(value, self, () => ofMongoose(self["$__schema"] ?? self["schema"], method === "set")),
        );
    },
  ],
  [
    /^mongoose\/lib\/query\.js$/,
    ({ prototype }, { check }) =>
      onCall(prototype, "_mergeUpdate", (self: Fields, update: Fields | undefined) =>
        check(update?.["$set"] ?? update, self, () => ofMongoose(self["schema"], true)),
      ),
  ],
];

/**
 * @param global the program's global object
 * @returns a lookup from a module's path to a function that patches and returns its exports, for CommonJS and
 * ES modules
 */
export function watchValidators(global: Fields): (path: string) => ((exports: object) => object) | undefined {
  const watch: Watch = { check: createCheck(), global };
  return (path) => {
    const inPackage = path.slice(path.lastIndexOf("/node_modules/") + "/node_modules/".length);
    const [, patch] = PATCHES.find(([file]) => file.test(inPackage)) ?? [];
    if (patch === undefined) return undefined;
    return (given) => {
      // Zod freezes its exports, so patch a copy.
      const exports = Object.isFrozen(given) ? (Object.create(null, unfrozen(given)) as object) : given;
      // If this version of the library has different internals, leave it unobserved.
      ignoringErrors(() => patch(exports as Parameters<Patch>[0], watch));
      return exports;
    };
  };
}

const unfrozen = (exports: object): PropertyDescriptorMap =>
  mapFields(Object.getOwnPropertyDescriptors(exports), (each) => ({ ...fieldsOf(each), configurable: true }));
