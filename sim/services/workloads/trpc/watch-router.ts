/** Finds the router of a running program, in tRPC 10 and 11. It has no description, and no request lists its procedures. */
import { wrapMethod } from "../../nodejs/replacement.ts";
import { type Watch, watchPackage } from "../watch-package.ts";

export interface TrpcProcedure {
  /** Version 10 has flags, and 11 has `type`. */
  readonly _def: {
    readonly inputs?: readonly unknown[];
    readonly type?: string;
    readonly query?: boolean;
    readonly mutation?: boolean;
  };
}

export interface Router {
  readonly _def: {
    readonly procedures: Readonly<Record<string, TrpcProcedure>>;
    /** Routers that are loaded with their first request. */
    readonly lazy?: object;
    readonly _config: { readonly transformer: { readonly input: { serialize(value: unknown): unknown } } };
  };
}

export interface RouterWatch extends Watch {
  /** The one that holds the others. */
  root(): Router | undefined;
}

type Create = (...args: never[]) => Record<string, unknown>;

const sizeOf = ({ _def: { procedures, lazy } }: Router): number =>
  Object.keys({ ...procedures, ...lazy }).length;

export function watchRouter(): RouterWatch {
  let routers: Router[] = [];

  function patch(exports: unknown): void {
    const builder = Object.getPrototypeOf((exports as { initTRPC: object }).initTRPC) as object;
    wrapMethod<Create>(
      builder,
      "create",
      (create) =>
        function (this: unknown, ...settings) {
          const t = create.apply(this, settings);
          for (const name of ["router", "mergeRouters"]) {
            const make = t[name] as (...parts: unknown[]) => Router;
            t[name] = (...parts: unknown[]): Router => routers[routers.push(make(...parts)) - 1] as Router;
          }
          return t;
        },
    );
  }

  return {
    start(modules, file) {
      routers = [];
      return watchPackage(modules, file, "@trpc/server", patch);
    },
    // A router is made after its parts.
    root: () => routers.toSorted((a, b) => sizeOf(a) - sizeOf(b)).at(-1),
  };
}
