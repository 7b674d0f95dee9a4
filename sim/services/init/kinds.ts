/**
 * Recognizes the kind of a backend from a Docker image, URL scheme, client package, port or variable name.
 */
import type { Kind } from "./draft.ts";

interface Signs {
  /** Matches the Docker image name without its registry, owner and tag. */
  readonly image?: RegExp;
  readonly scheme?: RegExp;
  readonly client?: RegExp;
  readonly variable?: RegExp;
  /** The usual ports. The simulated machine listens on the first one. */
  readonly ports: readonly [number, ...number[]];
}

const SIGNS: Readonly<Record<Kind, Signs>> = {
  postgres: {
    image: /^(?:postgres(?:ql)?|postgis|pgvector|timescaledb(?:-ha)?)$/,
    scheme: /^postgres(?:ql)?$/,
    client: /^(?:pg|pg-promise|postgres|@prisma\/adapter-pg)$/,
    variable: /POSTGRES|^PG/,
    ports: [5432],
  },
  mysql: {
    image: /^(?:mysql|mariadb|percona)(?:-server)?$/,
    scheme: /^(?:mysql2?|mariadb)$/,
    client: /^(?:mysql2?|mariadb|@prisma\/adapter-mariadb)$/,
    variable: /MYSQL|MARIA/,
    ports: [3306],
  },
  mongodb: {
    image: /^mongo(?:db(?:-community-server|-atlas-local)?)?$/,
    scheme: /^mongodb(?:\+srv)?$/,
    client: /^(?:mongodb(?:-core)?|mongoose)$/,
    variable: /MONGO/,
    ports: [27_017],
  },
  redis: {
    image: /^(?:redis(?:-stack(?:-server)?)?|valkey|keydb|dragonfly)$/,
    scheme: /^(?:rediss?|valkey)$/,
    client: /^(?:ioredis|iovalkey|redis|@redis\/client)$/,
    variable: /REDIS|VALKEY/,
    ports: [6379],
  },
  smtp: {
    image: /^(?:mailhog|mailpit|maildev|mailcatcher|smtp4dev|inbucket)$/,
    scheme: /^smtps?$/,
    client: /^nodemailer$/,
    variable: /SMTP|MAIL(?:ER)?_(?:HOST|PORT)/,
    ports: [587, 25, 465, 1025, 2525],
  },
  s3: {
    image: /^(?:minio|s3mock|s3rver)$/,
    client: /^(?:minio|@aws-sdk\/(?:client|middleware-sdk)-s3)$/,
    ports: [9000],
  },
  http: { scheme: /^https?$/, ports: [80, 443] },
};

const KINDS = Object.keys(SIGNS) as Kind[];

export const kindBy = (sign: Exclude<keyof Signs, "ports">, text: string): Kind | undefined =>
  KINDS.find((kind) => SIGNS[kind][sign]?.test(text));
export const kindAt = (port: number): Kind | undefined =>
  KINDS.find((kind) => kind !== "s3" && SIGNS[kind].ports.includes(port));
export const usualPort = (kind: Kind): number => SIGNS[kind].ports[0];
export const isDatabase = (kind: Kind | undefined): boolean =>
  kind === "postgres" || kind === "mysql" || kind === "mongodb";
/**
 * Whether this is a database or Redis. Unlike external providers (HTTP, SMTP, S3), these have a fixed port
 * and no TLS.
 */
export const isServer = (kind: Kind | undefined): boolean => isDatabase(kind) || kind === "redis";
/** Matches an error message saying that the `sqlite3` package is missing or not built. */
export const UNLOADED_SQLITE3 =
  /^(?=.*(?<!better[-_]|\.)sqlite3\b).*(?:\binstall|Cannot find|bindings file|NODE_MODULE_VERSION)/is;
/** Matches the missing-table errors of PostgreSQL, MySQL and SQLite. */
export const MISSING_TABLE = /(?:relation|Table) .* (?:does not|doesn't) exist|no such table/;
