/** Compares the product and version of a recorded server with those of the simulator's server. */
import type { ServerProfile } from "./profile.ts";

type Version = Pick<ServerProfile, "product" | "version">;

const CONDA_PACKAGES = {
  PostgreSQL: "postgresql",
  MySQL: "mysql-server",
  MongoDB: "mongodb",
  Redis: "redis-server",
  Valkey: "valkey-server",
};

export const versionIn = (text = ""): string => /\d+(?:\.\d+)*/.exec(text)?.[0] ?? "0";

/** The part of a version that changes with new features: `15` for PostgreSQL, and `7.2` for the others. */
const releaseOf = ({ product, version }: Version): string =>
  versionIn(version)
    .split(".", product === "PostgreSQL" ? 1 : 2)
    .join(".");

export const isSameRelease = (one: Version, other: Version): boolean =>
  one.product === other.product && releaseOf(one) === releaseOf(other);

function installCommandOf(wanted: Version): string {
  if (wanted.product !== "MariaDB")
    return `conda install -c conda-forge ${CONDA_PACKAGES[wanted.product]}=${releaseOf(wanted)}`;
  return (
    "curl -LsSO https://r.mariadb.com/downloads/mariadb_repo_setup && " +
    `sudo bash mariadb_repo_setup --mariadb-server-version=mariadb-${releaseOf(wanted)} && ` +
    "sudo apt-get install -y mariadb-server-core mariadb-client-core"
  );
}

/**
 * Describes a release mismatch, or returns undefined. Includes an install command unless the simulator's
 * server is just newer.
 */
export function versionDifference(recorded: Version, simulated: Version): string | undefined {
  if (isSameRelease(recorded, simulated)) return undefined;
  const both = `recorded on ${recorded.product} ${recorded.version}, but the simulator runs ${simulated.product} ${simulated.version}`;
  const isNewer =
    recorded.product === simulated.product &&
    simulated.version.localeCompare(recorded.version, "en", { numeric: true }) > 0;
  return isNewer ? both : `${both}. To install the recorded version: ${installCommandOf(recorded)}`;
}
