/**
 * Finds the tRPC 10 or 11 router inside a running program, because tRPC offers no API description or
 * introspection.
 */
import { wrapMethod } from "../../nodejs/replacement.ts";
import { type Watch, watchPackage } from "../watch-package.ts";

export interface TrpcProcedure {
  /** tRPC 10 sets the flags `query` and `mutation`, and tRPC 11 sets `type`. */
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
    /** Child routers that are loaded on their first request. */
    readonly lazy?: object;
    readonly _config: { readonly transformer: { readonly input: { serialize(value: unknown): unknown } } };
  };
}

export interface RouterWatch extends Watch {
  /** Returns the top-level router, which contains all others. */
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
    // The root is the largest router. On a tie it is the latest, because a router is created after its
    // children.
    root: () => routers.toSorted((a, b) => sizeOf(a) - sizeOf(b)).at(-1),
  };
}
