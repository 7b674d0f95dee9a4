import { MACHINE } from "../host/binaries.ts";
import { likeOriginals } from "../like-original.ts";
import { refusal } from "../unsimulated-error.ts";

/** Simulates `process.report`. Packages read the C library version from it to choose a native addon. */
export function createReport(): object {
  const header = {
    reportVersion: 3,
    nodejsVersion: process.version,
    arch: MACHINE.arch,
    platform: MACHINE.platform,
    glibcVersionRuntime: "2.36",
    glibcVersionCompiler: "2.36",
  };
  const report = {
    reportOnFatalError: false,
    reportOnSignal: false,
    reportOnUncaughtException: false,
    excludeNetwork: false,
    compact: false,
    directory: "",
    filename: "",
    signal: "SIGUSR2",
    getReport: () => ({ header: { ...header }, javascriptStack: {}, sharedObjects: [] }),
    writeReport: refusal("process.report.writeReport"),
  };
  return likeOriginals(report, process.report);
}
