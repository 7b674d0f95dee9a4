/**
 * Modules of Node.js that only a cluster or a write-ahead log needs. They are loaded on first use, because
 * they would slow down the import of the cache.
 */
// oxlint-disable no-restricted-imports -- The rule restricts who imports this file instead.
import type * as Crypto from "node:crypto";
import type * as Dns from "node:dns/promises";
import type * as Fs from "node:fs";
import type * as Net from "node:net";
import type * as Tls from "node:tls";

export const nodeCrypto = (): typeof Crypto => process.getBuiltinModule("node:crypto");
export const nodeDns = (): typeof Dns => process.getBuiltinModule("node:dns/promises");
export const nodeTls = (): typeof Tls => process.getBuiltinModule("node:tls");
export const nodeFs = (): typeof Fs => process.getBuiltinModule("node:fs");
export const nodeNet = (): typeof Net => process.getBuiltinModule("node:net");
