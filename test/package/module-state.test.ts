import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { createProcessId } from "@phyxius/process";
import { describe, expect, test } from "vitest";
import { standaloneId } from "../../packages/effect/src/ids.ts";
import { invariants } from "../../sim/cache/invariants/index.ts";
import { run } from "../support/run-drawn.ts";
import { planOf } from "../../sim/engine/registry/registry.ts";
import { cacheSystem } from "../../sim/cache/cache.ts";
import { loadedScenario } from "../support/scenario-files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/**
 * State that outlives a run, with the reason why no run can see it in another. Whatever a run depends on
 * belongs to the run; what is left is written down here.
 */
const KNOWN: Readonly<Record<string, string>> = {
  "packages/effect/src/errors.ts thrownFailures": "weak: an error of one run is met by no other",
  "packages/effect/src/handles.ts operations": "weak, and by the handles of a run",
  "packages/effect/src/ids.ts standaloneCount": "no run moves it: see below",
  "packages/process/src/process-id.ts counters": "weak, and by clock: each run has its own",
  "packages/process/src/process-id.ts standaloneCount": "no run moves it: see below",
  "sim/cache/workload/api/judged-by-invariants.ts copies": "weak, and by the life of a node",
  "test/fuzz/system.ts perform": "a module, which a run that needs it always finds loaded",
  "sim/engine/run/plan-driver.ts startSequences": "a module, which a run that needs it always finds loaded",
  "sim/cache/adapter/work-meter.ts pauseCount": "0 again when the synchronous call ends that has raised it",
  "sim/cache/adapter/uses.ts names": "weak, and by the operations of a plan",
  "sim/cache/cache.ts placements": "weak, and by the plan: a placement follows from the plan and its nodes",
  "sim/engine/run/script/lifetime.ts storage": "its values belong to the calls of one run",
  "sim/cache/generated/execution.ts running": "its values belong to the calls of one run",
  "sim/cache/adapter/uses.ts scriptFaults": "weak, and each run of a script replaces the entry of its plan",
  "sim/cache/adapter/cache-node.ts firstIncarnations": "weak, and by a cache, which belongs to one run",
  "sim/cache/adapter/redis-operations.ts countsByCache": "weak, and by a cache, which belongs to one run",
  "sim/cache/adapter/redis-operations.ts server": "a module, which a run that needs it always finds loaded",
  "sim/cache/invariants/atomic-transactions.ts checker":
    "a module, which a run that needs it always finds loaded",
  "sim/cache/invariants/with-eviction.ts evictedMissesOf": "weak, and by the record of one run",
  "sim/cache/invariants/with-specification.ts verdictsByRun": "weak, and by the record of one run",
  "sim/cache/specification/store-events.ts summaries": "weak, and by the events of one run",
  "sim/engine/contract/invariant-file.ts objects":
    "weak, and by the invariant; it says where that was defined",
  "sim/cache/adapter/message-names.ts utf8": "a text decoder that never streams, so it keeps nothing",
  "src/storage/wal/file-system.ts PENDING_WRITES":
    "only calls on real files enter it, and a run has a simulated computer",
  "sim/engine/check/measures/outage-probes.ts known": "weak, and holds what the same plan would give again",
  "src/base/state.ts setBackTotalsMs": "weak, and by the state of one node",
  "src/operations/order/repeats.ts HELD_BACK": "a marker that is thrown, and never changed",
  "src/storage/wal/reserved-space.ts filler": "constant bytes, computed on first use",
  "sim/engine/kernel/quiescence.ts hasTicked": "at worst, the next run waits for one more tick",
  "sim/engine/run/script/random-state.ts firstRuns": "weak, and only for a warning",
  "sim/engine/kernel/guard.ts substituteDepth": "0 again when each synchronous call returns",
  "sim/engine/run/script/random-state.ts randomJob": "only its class is used",
  "sim/engine/run/assertions/reporter.ts sinks": "each run removes its own",
  "sim/engine/run/assertions/user-code.ts assertionsByFile": "filled when a file is loaded, before its runs",
  "sim/engine/check/measures/index.ts ownMeasures": "read only after a run, and set by each task of a study",
  "sim/engine/kernel/package-root.ts PACKAGE_ROOT": "a URL that is never changed",
  "sim/engine/run/learn-steps.ts surveys": "weak, and holds what the same plan would give again",
  "sim/services/nodejs/program/transform/prototypes.ts additions":
    "weak, and changes only V8's layout of an object",
  "sim/engine/kernel/guard.ts alarm": "set while events run",
  "sim/engine/kernel/guard.ts substitutes": "null again after each run of a script",
  "sim/engine/check/decisive-reads.ts readsByRun": "weak, and by the record of one run",
  "sim/cache/adapter/own-copies.ts writtenByPlan":
    "weak, and by the plan; each of its runs writes the same values",
  "sim/engine/check/key-sample.ts sampled": "weak, and by the record of one run",
  "sim/engine/contract/shared-views.ts viewsOf": "empty again after each run is judged",
  "sim/engine/kernel/guards.ts guards": "does the same whoever made it",
  "sim/engine/kernel/guards.ts guardedModules": "as above",
  "sim/engine/kernel/guards.ts modulesSeen": "as above",
  "sim/engine/kernel/guards.ts keptGuardCount": "null again whenever the kernel pauses",
  "sim/engine/kernel/guards.ts holderCount": "back at zero after each run",
  "sim/services/nodejs/assertions/declarations.ts byCode": "weak, and by the code",
  "sim/services/nodejs/work/hash-watch.ts listeners":
    "they only take notes, during a setup or a boot of init",
  "sim/services/nodejs/work/hash-watch.ts replacements": "as above",
  "sim/services/nodejs/changed-module.ts templates": "weak, and by the module",
  "sim/services/nodejs/global-object.ts objects": "weak, and by the instance",
  "sim/services/nodejs/internals.ts sample": "never connected: it only shows what Node calls its inner parts",
  "sim/services/nodejs/datagrams/exchange.ts exchanges": "weak, and by the instance",
  "sim/services/nodejs/sqlite/gate.ts loaded":
    "a library, whose open files belong to instances and close with them",
  "sim/services/nodejs/sqlite/gate.ts opened": "weak, and by the disk of a machine",
  "sim/services/nodejs/sqlite/sqlite3.ts classes":
    "one for each addon, with only the addresses of its functions",
  "sim/services/nodejs/sqlite/sqlite3.ts schedules": "weak, and by a database of an instance",
  "sim/services/nodejs/dns/dns.ts modules": "weak, and by the instance",
  "sim/services/nodejs/isolation/isolation.ts active": "null again after each run",
  "sim/services/nodejs/isolation/isolation.ts reported": "only keeps a warning from being printed twice",
  "sim/services/nodejs/isolation/isolation.ts byName": "filled once, when it is made",
  "sim/services/nodejs/isolation/isolation.ts assignments": "weak, and by the code",
  "sim/services/nodejs/program/hooks.ts urls": "follows from the path alone",
  "sim/services/nodejs/program/resolve/packages.ts folderLists": "as above",
  "sim/services/nodejs/program/module-code.ts areCounted":
    "says how the cached code was compiled; counters change no run",
  "sim/services/nodejs/program/module-code.ts texts": "by the path, in a project that no run changes",
  "sim/services/nodejs/program/module-code.ts ofProject": "as above",
  "sim/services/nodejs/program/resolve/packages.ts packages": "as above",
  "sim/services/nodejs/program/resolve/module-files.ts kinds": "as above",
  "sim/services/nodejs/program/resolve/module-files.ts realPaths": "as above",
  "sim/services/nodejs/program/resolve/tsconfig.ts byFile": "as above",
  "sim/services/nodejs/program/transform/runtime-types.ts declarations": "as above",
  "sim/services/nodejs/program/module-code.ts generated": "used only for the same text",
  "sim/services/nodejs/program/module-code.ts awaiting": "weak, and by the code",
  "sim/services/nodejs/program/scope.ts expressions": "by the text that was compiled",
  "sim/services/nodejs/program/places.ts placesByFile": "set when a file is compiled",
  "sim/services/nodejs/program/code-cache.ts unsaved": "compiled code, until it is written to disk",
  "sim/services/nodejs/program-instance.ts running": "nobody's again after each run",
  "sim/services/nodejs/replacement.ts changeCount": "only compared with its value at a pause of the same run",
  "sim/services/nodejs/time/line-ends.ts returns": "weak, and by the reader of lines",
  "sim/services/nodejs/time/timers.ts hosts": "weak, and by the instance",
  "sim/services/nodejs/ticks.ts changed": "weak, and by the parser",
  "sim/services/nodejs/net/attempts.ts fallbacks": "weak, and by the socket",
  "sim/services/nodejs/net/wiretap.ts active": "null again after each run",
  "sim/services/nodejs/net/unix-sockets.ts abstractPorts": "weak, and by the instance",
  "sim/services/nodejs/net/unix-sockets.ts owners": "weak, and by the file on a disk of the run",
  "sim/services/nodejs/process/process.ts captures": "weak, and by the instance's own process",
  "sim/services/nodejs/time/zone.ts formats": "by the name of the zone",
  "sim/services/nodejs/tls/peer-certificate.ts parsed": "by the text that was parsed",
  "sim/services/nodejs/tls/public-authority.ts authority": "follows from its name alone",
  "sim/services/nodejs/tls/public-authority.ts usual": "what Node has, and the one above",
  "sim/services/nodejs/tls/tls-replacements.ts warned": "weak, and by the instance",
  "sim/services/nodejs/tls/tls.ts modules": "weak, and by the instance",
  "sim/services/nodejs/tls/tls-replacements.ts trusts": "weak, and by the context",
  "sim/services/nodejs/tls/trust.ts warned": "weak, and by the instance",
  "sim/services/nodejs/addons/prisma.ts engines": "compiled code without state, by the installed file",
  "sim/services/nodejs/web/web-assembly.ts compiled": "by the bytes that were compiled",
  "sim/services/nodejs/web/web.ts compiled": "Node's own text, which each instance runs anew",
  "sim/services/nodejs/work/compression.ts callbacks": "weak, and by the handle",
  "sim/services/nodejs/files/project-files.ts linkTargets": "by the path, in a project that no run changes",
  "sim/services/nodejs/files/project-files.ts temporaryFolders": "as above",
  "sim/services/nodejs/files/project-files.ts dataFiles": "only decides which pairs --changed searches again",
  "sim/services/nodejs/host/autocrlf.ts checkouts": "as above",
  "sim/services/nodejs/host/autocrlf.ts convertedByFolder": "as above",
  "sim/services/nodejs/host/spelling.ts listings": "as above",
  "sim/services/nodejs/host/spelling.ts mayIgnoreCase": "follows from this computer alone",
  "sim/services/nodejs/host/error-numbers.ts SYSTEM_ERRORS": "filled once, when it is made",
  "sim/services/nodejs/files/inputs.ts readFiles": "only decides what reports hide",
  "sim/services/nodejs/files/inputs.ts seen": "only decides how long results on disk hold",
  "sim/services/nodejs/files/inputs.ts recent": "as above",
  "sim/services/nodejs/files/inputs.ts watchers": "as above",
  "sim/services/nodejs/files/cached-result.ts usedEntries": "as above",
  "sim/services/nodejs/files/cached-result.ts trustedEntries": "as above",
  "sim/services/nodejs/work/memo.ts memo": "results of pure functions, by the digest of their input",
  "sim/services/nodejs/work/real-work.ts last": "only makes results come in order",
  "sim/services/nodejs/work/real-work.ts pending": "back at zero when all of it is done",
  "sim/services/nodejs/internals.ts runWaiting": "restored after each call",
  "sim/services/nodejs/addons/dlopen.ts addons":
    "a process can load an addon only once; running twice detects native state that a run can see",
  "sim/services/nodejs/addons/dlopen.ts crashes": "a fact about a file, the same in every run",
  "sim/services/nodejs/addons/native-call.ts resourceCount": "only its increase during one call counts",
  "sim/services/nodejs/like-original.ts facades": "weak, and by the replacement",
  "sim/services/nodejs/like-original.ts constructors": "a fact about a function of Node.js",
  "sim/services/nodejs/files/open-files.ts tables": "weak, and by the instance",
  "sim/services/nodejs/http2/http2.ts loaded": "Node's own module",
  "sim/services/nodejs/http2/native-calls.ts isNativeCaller": "restored after each call",
  "sim/services/nodejs/net/native-stream.ts unfinished": "weak, and by the instance",
  "sim/services/nodejs/net/shared-ports.ts clusterWorkers": "weak, and by the instance",
  "sim/services/nodejs/workers/atomics.ts processes": "weak, and by the instance",
  "sim/services/nodejs/workers/channels.ts broadcasts": "weak, and by the instance",
  "sim/services/nodejs/workers/child.ts children": "weak, and by the instance",
  "sim/services/nodejs/workers/child.ts crashCounts": "weak, and by the instance",
  "sim/services/nodejs/workers/cluster.ts insides": "weak, and by the instance",
  "sim/services/nodejs/workers/ports.ts endpoints": "weak, and by the port",
  "sim/services/nodejs/workers/ports.ts owned": "weak, and by the instance",
  "sim/services/nodejs/workers/thread-timers.ts pending": "weak, and by the instance",
  "sim/services/nodejs/workers/worker.ts threads": "weak, and by the instance",
  "sim/services/nodejs/workers/worker.ts lastIds": "weak, and by the instance",
  "sim/engine/kernel/guards.ts areInstalled": "false again when nobody holds the guards",
  "sim/engine/kernel/real-timers.ts marked": "equivalents of the real timer functions",
  "sim/engine/run/script/script-realm.ts current": "the global object again when no script of a sandbox runs",
  "sim/engine/run/script/script-realm.ts userCount": "back at zero after each simulate()",
  "sim/engine/run/script/script-realm.ts guardsByRealm": "does the same whoever made it",
  "sim/services/nodejs/program/resolve/tsconfig.ts notedCount": "only says which files are recorded already",
  "sim/engine/world/quantities/byte-quantity.ts UNIT_MEANT": "filled once, when it is made",
  "src/base/records/packing.ts float": "written before it is read, each time",
  "src/base/records/packing.ts floatBytes": "as above",
  "src/base/records/packing.ts floatView": "as above",
  "src/server/shared-parts.ts inUse": "weak, and by the cache of a node: each run makes its own",
  "src/wire/checksum.ts table": "filled once, when it is made",
  "src/wire/frame-reader.ts scratch": "written before it is read, each time",
  "src/wire/frame-reader.ts utf8": "decodes whole texts only, so it keeps nothing",
  "src/wire/known-incarnations.ts nextSlot": "only decides which list is not read from its bytes",
  "src/wire/known-incarnations.ts written": "weak, and by the list that was written",
  "src/wire/frame-writer.ts frameWriter":
    "hands out room that nobody had; what is in it was written by whom it was given to",
};

const FOLDERS = [
  "test/fuzz",
  "packages",
  "src",
  "sim/engine/kernel",
  "sim/engine/world",
  "sim/engine/contract",
  "sim/engine/plan",
  "sim/engine/run",
  "sim/cache",
  "sim/engine/check",
  "sim/services/nodejs",
];
/** A name that is bound anew, or a constant that can be filled. */
const STATE =
  /^(?:export )?(?:(?:let|var) (?<variable>\w+)|const (?<constant>\w+)(?::(?<type>[^=]+))? = (?:new (?!TextEncoder\b|RegExp\b)\w|\[\]|\{\}))/gm;

function stateOf(file: string): string[] {
  const text = readFileSync(join(root, file), "utf8");
  return [...text.matchAll(STATE)].flatMap(({ groups = {} }) => {
    const { variable, constant, type = "" } = groups;
    // Nothing can be put into these.
    if (/readonly|Readonly/.test(type) || /^NO_[A-Z]+$/.test(constant ?? "")) return [];
    return [`${file} ${variable ?? constant}`];
  });
}

describe("module-level mutable state", () => {
  test("matches the list of known cases, each with the reason it is safe", () => {
    const found = FOLDERS.flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.name.endsWith(".ts"))
        .map((entry) => relative(root, join(entry.parentPath, entry.name)))
        .filter((file) => !/\/(node_modules|dist|test)\/|\.test\.ts$/.test(file))
        .flatMap(stateOf),
    );
    expect(found.filter((state) => !Object.hasOwn(KNOWN, state))).toEqual([]);
    expect(Object.keys(KNOWN).filter((state) => !found.includes(state))).toEqual([]);
  });

  test.each(["abd", "naive"])("such as id counters is not advanced by a run under %s", async (policy) => {
    const numberOf = (id: string): number => Number(/\d+$/.exec(id)?.[0]);
    const before = [standaloneId("fiber"), createProcessId()].map(numberOf);
    const registry = { systems: [cacheSystem], invariants };
    const plan = planOf(registry, { scenario: loadedScenario("crash-restart"), policy }, 1);
    const { statistics } = await run(plan, { system: cacheSystem, invariants });
    expect(statistics.crashCount).toBeGreaterThan(0);
    const after = [standaloneId("fiber"), createProcessId()].map(numberOf);
    expect(after).toEqual(before.map((number) => number + 1));
  });
});
