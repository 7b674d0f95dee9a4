/** Reads a MongoDB server's version and settings, and defines which settings the simulator copies. */
import type { Document } from "bson";
import { names, type ServerProfile, type SettingRules, settingsOf } from "../../backends/settings/profile.ts";
import { versionIn } from "../../backends/settings/versions.ts";

/** Runs a command in the database `admin`. The reply lacks `ok: 1` if the server rejects it. */
type Run = (command: Document) => Promise<Document>;

export const MONGODB_RULES: SettingRules = {
  afterLoad:
    names(`notablescan ttlMonitorEnabled ttlMonitorSleepSecs transactionLifetimeLimitSeconds cursorTimeoutMillis
    maxTransactionLockRequestTimeoutMillis minSnapshotHistoryWindowInSeconds allowDiskUseByDefault journalCommitInterval syncdelay
    internalQueryMaxBlockingSortMemoryUsageBytes`),
  operational:
    names(`ok quiet log* diagnostic* *auth* sasl* scram* ssl* tls* openssl* ocsp* tcp* tcmalloc* wiredTiger* *Concurren*
    *Thread* *Pool* *Path *Directory`),
};

export async function mongodbProfile(run: Run): Promise<ServerProfile> {
  const parameters = await run({ getParameter: "*" });
  const isRestricted = parameters["ok"] !== 1;
  const rows = Object.entries(isRestricted ? {} : parameters).flatMap(([name, value]) =>
    typeof value === "object" ? [] : [[name, String(value)]],
  );
  const { parsed } = await run({ getCmdLineOpts: 1 });
  const { hosts, msg } = await run({ isMaster: 1 });
  const { defaultReadConcern, defaultWriteConcern } = await run({ getDefaultRWConcern: 1 });
  const roles: Document[] = (await run({ connectionStatus: 1 }))["authInfo"]?.authenticatedUserRoles ?? [];
  const hasAll = roles.length === 0 || roles.some(({ role }) => role === "root");
  const unsharded = hosts === undefined ? "standalone" : `a replica set of ${hosts.length}`;
  return {
    product: "MongoDB",
    version: versionIn((await run({ buildInfo: 1 }))["version"]),
    settings: settingsOf(MONGODB_RULES, rows),
    changed: Object.keys(parsed?.setParameter ?? {}),
    traits: {
      topology: msg === "isdbgrid" ? "sharded" : unsharded,
      privileges: hasAll ? "all" : roles.map(({ role, db }) => `${role} on ${db}`).join("; "),
      ...(parsed && {
        "server-side JavaScript": parsed.security?.javascriptEnabled === false ? "off" : "on",
      }),
      ...(defaultReadConcern && { "default read concern": String(defaultReadConcern.level) }),
      ...(defaultWriteConcern && { "default write concern": JSON.stringify(defaultWriteConcern) }),
    },
    isRestricted,
  };
}

/** Builds the command that sets a server parameter. All parameters that we apply are numbers or booleans. */
export const mongodbAssignment = (name: string, value: string): Document => ({
  setParameter: 1,
  [name]: value === "true" || (value !== "false" && Number(value)),
});
