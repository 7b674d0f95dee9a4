import { fileURLToPath } from "node:url";
import { Piscina } from "piscina";
import { Tinypool } from "tinypool";
import workerpool from "workerpool";

const filename = fileURLToPath(new URL("pool-task.mjs", import.meta.url));
for (const Pool of [Piscina, Tinypool]) {
  const pool = new Pool({ filename, minThreads: 1, maxThreads: 2 });
  console.log(...(await Promise.all([1, -1, 2, 3].map((n) => pool.run(n).catch(({ message }) => message)))));
  await pool.destroy();
}
const pool = workerpool.pool();
console.log(await pool.exec((a, b) => a + b, [3, 4]));
await pool.terminate();
