import { createRequire } from "node:module";
import * as imported from "@noble/hashes/scrypt";

const required = createRequire(import.meta.url)("@noble/hashes/scrypt");
for (const { scrypt, scryptAsync } of [imported, required]) {
  let count = 0;
  const key = await scryptAsync("", "", { N: 16, r: 1, p: 1, dkLen: 8, onProgress: () => count++ });
  const other = scrypt("password", "NaCl", { N: 1024, r: 8, p: 16, dkLen: 8 });
  console.log(key.constructor.name, count, Buffer.concat([key, other]).toString("hex"));
}
// OpenSSL rejects this N for r = 1.
console.log(Buffer.from(required.scrypt("a", "b", { N: 2 ** 16, r: 1, p: 1, dkLen: 8 })).toString("hex"));
