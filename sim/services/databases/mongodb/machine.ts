/** The settings of a `mongodb()` machine. */
import type { Setup } from "../../backends/installed/setup.ts";

export interface MongodbSettings {
  /** Database copies made by `cache-sim record`, including their logins. Each run starts from this data. */
  readonly data?: string | readonly string[];
  /**
   * Runs the server as a single-member replica set with this name. Transactions, change streams and retryable
   * writes need one.
   */
  readonly replicaSet?: string;
  /** Passwords by user name, for programs that log in. The users are created in the `admin` database. */
  readonly users?: Readonly<Record<string, string>>;
  /** Server parameters, as `{ ttlMonitorSleepSecs: 1 }`. */
  readonly config?: Readonly<Record<string, string | number>>;
  readonly setup?: Setup;
}

export interface MongodbMachine {
  readonly mongodb: MongodbSettings;
}

/**
 * Runs the installed `mongod` in virtual time, without access control. A machine named `db` is reached at
 * `mongodb://db/app`.
 */
export function mongodb(settings: MongodbSettings = {}): MongodbMachine {
  return { mongodb: settings };
}
