/** What each backend needs on a computer. `init`, `doctor`, `--container` and the errors of machine files all ask here. */
import { existsSync, readdirSync } from "node:fs";
import { serverProblem, type Software } from "./installed/software.ts";

export interface Need {
  /** As a machine file writes it. */
  readonly title: string;
  /** As `npm install` takes them. */
  readonly packages?: readonly string[];
  /** It runs only on Linux with glibc, and with a C compiler. */
  readonly server?: Software;
}

const DEBIAN_POSTGRES = "/usr/lib/postgresql";

export const NEEDS = {
  pglite: { title: "postgres()", packages: ["@electric-sql/pglite"] },
  postgres: {
    title: 'postgres({ server: "installed" })',
    server: {
      name: "PostgreSQL",
      programs: ["postgres"],
      folders: () =>
        (existsSync(DEBIAN_POSTGRES) ? readdirSync(DEBIAN_POSTGRES) : [])
          .sort((a, b) => Number(b) - Number(a))
          .map((version) => `${DEBIAN_POSTGRES}/${version}/bin`),
      packages: {
        "apt-get": "postgresql",
        dnf: "postgresql-server postgresql-contrib",
        pacman: "postgresql",
        conda: "postgresql",
      },
    },
  },
  redis: {
    title: "redis()",
    server: {
      name: "Redis",
      programs: ["redis-server", "valkey-server"],
      packages: { "apt-get": "redis-server", dnf: "valkey", pacman: "valkey", conda: "redis-server" },
    },
  },
  mysql: {
    title: "mysql()",
    server: {
      name: "MariaDB or MySQL",
      programs: ["mariadbd", "mysqld"],
      folders: () => ["/usr/sbin", "/usr/libexec"],
      packages: {
        "apt-get": "mariadb-server-core mariadb-client-core",
        dnf: "mariadb-server",
        pacman: "mariadb",
        conda: "mysql-server",
      },
    },
  },
  mongodb: {
    title: "mongodb()",
    server: { name: "MongoDB", programs: ["mongod"], packages: { conda: "mongodb" } },
  },
  s3: { title: "s3()", packages: ["@20minutes/s3rver@4"] },
  smtp: { title: "smtp()", packages: ["smtp-server@3", "postal-mime@4"] },
  /** It needs only a C compiler, and any platform but Windows. */
  sqlite: { title: "SQLite" },
} as const satisfies Record<string, Need>;

export type BackendName = keyof typeof NEEDS;

export const BACKEND_NAMES = Object.keys(NEEDS) as readonly BackendName[];

/** The bugs that cannot show on what runs in place of an installed server. */
export const HIDDEN_BY = {
  pglite: "races between transactions (PGlite runs one at a time)",
  "cache()": "bugs in job queues (`cache()` has no lists or streams, and cannot run BullMQ)",
  cacheKeys: "wrong values in `cache()` that no response shows (use `redis()` to have its keys compared)",
} as const;

/** The advice for a machine that runs in place of this server. */
export function howToUse(kind: "postgres" | "redis"): string {
  const problem = serverProblem(NEEDS[kind].server);
  const { title } = NEEDS[kind];
  return problem === undefined ? `You can change it to ${title}` : `${title} cannot run here: ${problem}`;
}
