/**
 * Detects whether the command runs tests, and which test is running. Only finding the test's name needs
 * runner-specific code.
 */
import { AsyncResource, executionAsyncResource } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
// oxlint-disable-next-line no-restricted-imports -- It makes only an empty folder.
import { existsSync, mkdirSync, realpathSync } from "node:fs";
import Module, { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import vm from "node:vm";
import { SESSION, type SessionSettings, type TestName } from "../events.ts";
import { markOf } from "../keep-file.ts";
import type { Hooks } from "./hooks.ts";

const RUNNER =
  /[\\/]node_modules[\\/](?:jest|jest-cli|vitest|mocha|ava|tap|jasmine|@japa[\\/]runner|@playwright[\\/]test)[\\/]/;

export type Realm = typeof globalThis;

export interface Runner {
  /** Returns the global object that the tests see. Jest creates one for each file. */
  readonly realm: () => Realm;
  readonly test: () => TestName | undefined;
  /** Extends the test's timeout by the length of a recorder pause, if the runner allows that. */
  readonly excuse: (ms: number) => void;
}

/**
 * Calls `begin` once the command is known to run tests. Returns a function that checks again, optionally for
 * a newly loaded file.
 */
export function whenTesting(
  { folder, shell, isService }: SessionSettings,
  begin: () => void,
): (code?: string) => void {
  const mark = join(folder, SESSION.tests);
  let isKnown = isService;
  function look(code?: string): void {
    if (isKnown || !(code === undefined ? existsSync(mark) : RUNNER.test(code))) return;
    isKnown = true;
    mkdirSync(mark, { recursive: true });
    begin();
  }
  const own = (name: string, value = process.env[name]) =>
    shell.includes(markOf(name, value ?? "")) ? undefined : value;
  const [, entry = ""] = process.argv;
  if (!isService && (own("NODE_TEST_CONTEXT") !== undefined || own("npm_lifecycle_event") === "test"))
    mkdirSync(mark, { recursive: true });
  look();
  if (existsSync(entry)) look(realpathSync(entry));
  return look;
}

/** A test or a suite of Vitest or `node:test`. */
interface Nested {
  readonly name: string;
  readonly suite?: Nested;
  readonly parent?: Nested | null;
  readonly filepath?: string;
}

interface MochaTest {
  readonly file?: string;
  titlePath?(): string[];
  timeout(ms?: number): number;
}

interface JapaTest {
  readonly title: string;
  readonly options: {
    readonly meta: { readonly fileName?: string; readonly group?: { readonly title: string } };
  };
}

const titlesOf = (test: Nested | null | undefined): string[] =>
  !test || test.filepath !== undefined || test.name === "<root>"
    ? []
    : [...titlesOf(test.suite ?? test.parent), test.name];

function ofJest(realm: Realm): TestName | undefined {
  const { state } = Object(Reflect.get(realm, Symbol.for("$$jest-matchers-object"))) as {
    state?: { testPath?: string; currentTestName?: string };
  };
  return state?.testPath === undefined
    ? undefined
    : { file: state.testPath, titles: [state.currentTestName ?? ""] };
}

function ofVitest(realm: Realm): TestName | undefined {
  const worker = Reflect.get(realm, "__vitest_worker__") as
    { filepath?: string; current?: Nested } | undefined;
  return worker && { file: worker.filepath, titles: titlesOf(worker.current) };
}

function ofPlaywright(fromProject: NodeJS.Require): TestName | undefined {
  try {
    const { file, titlePath } = (
      fromProject("@playwright/test") as { test: { info(): { file: string; titlePath: string[] } } }
    ).test.info();
    return { file, titles: titlePath.slice(1) };
  } catch {
    // `test.info()` throws if no test is running.
    return undefined;
  }
}

/**
 * Hooks the test runners, to learn which test is running. Calls `onRealm` with each global object in which
 * tests may run.
 */
export function watchRunner(hooks: Hooks, onRealm: (realm: Realm) => void): Runner {
  const fromProject = createRequire(join(process.cwd(), "any"));
  const isPlaywright = /[\\/]node_modules[\\/]playwright[\\/]/.test(process.argv[1] ?? "");
  let mochaRunner: { readonly currentRunnable?: MochaTest } | undefined;
  let realms: WeakRef<Realm>[] = [];
  let [mocha, node, japa] = [] as [MochaTest?, Nested?, { getActiveTest?(): JapaTest | undefined }?];

  onRealm(globalThis);
  hooks.after(vm, "createContext", (_, context) => {
    const made = vm.runInContext("globalThis", context as vm.Context) as Realm;
    realms = [...realms.filter((each) => each.deref()), new WeakRef(made)];
    onRealm(made);
  });
  // Identify Mocha's runner by its "test end" event, which few other emitters have.
  hooks.before(EventEmitter.prototype, "on", ([name], runner: object) => {
    if (name === "test end") mochaRunner = runner;
  });
  function seeResource(resource: object): void {
    if ("subtests" in resource && resource.constructor.name === "Test") node = resource as object as Nested;
  }
  // Find the running `node:test` test. Newer Node.js versions use the tracing channel instead of
  // `runInAsyncScope`.
  hooks.before(AsyncResource.prototype, "runInAsyncScope", (_, resource) => seeResource(resource));
  subscribe("tracing:node.test:start", () => seeResource(executionAsyncResource()));
  // Japa's runner adds this listener while its tests run, so at that point it is loaded and safe to import.
  hooks.before(process, "on", ([name]) => {
    if (name === "unhandledRejection" && new Error("caller").stack?.includes("@japa/runner") === true)
      void import(pathToFileURL(fromProject.resolve("@japa/runner")).href).then(
        (loaded) => (japa = loaded as typeof japa),
        () => {},
      );
  });
  // Japa 2, used by AdonisJS 5, is CommonJS and does not expose the active test, so hook `Test.exec`.
  hooks.after(Module.prototype, "load", ([file]) => {
    if (!/[\\/]@japa[\\/]core[\\/]build[\\/]index\.js$/.test(String(file))) return;
    const { Test } = fromProject(String(file)) as { readonly Test: { readonly prototype: object } };
    hooks.before(
      Test.prototype,
      "exec",
      (_, active: JapaTest) => void (japa = { getActiveTest: () => active }),
    );
  });

  const realm = (): Realm =>
    realms.map((each) => each.deref()).findLast((each) => each && (ofJest(each) ?? ofVitest(each))) ??
    globalThis;
  function test(): TestName | undefined {
    mocha = mochaRunner?.currentRunnable;
    if (mocha?.titlePath) return { file: mocha.file, titles: mocha.titlePath() };
    const { title, options } = japa?.getActiveTest?.() ?? {};
    if (title !== undefined)
      return { file: options?.meta.fileName, titles: [options?.meta.group?.title ?? "", title] };
    if (node) return { file: process.argv[1], titles: titlesOf(node) };
    return isPlaywright ? ofPlaywright(fromProject) : (ofVitest(realm()) ?? ofJest(realm()));
  }
  return {
    realm,
    test() {
      const name = test();
      return name?.file?.startsWith("file:") === true ? { ...name, file: fileURLToPath(name.file) } : name;
    },
    excuse: (ms) => void (mocha?.timeout() && mocha.timeout(mocha.timeout() + ms)),
  };
}
