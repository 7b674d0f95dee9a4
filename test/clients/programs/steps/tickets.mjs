// Sells four tickets. Between its check and its write, it waits for what `STORE` names. Requests take turns,
// but wait only 8 ms for theirs, so only a hold shows the race. With `FIXED` they wait as long as it takes, and so do the first `WARM_UP`.
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";

const { STORE, FIXED, WARM_UP = 0 } = process.env;
const require = createRequire(import.meta.url);

const STORES = {
  async subtle() {
    let sold = 0;
    async function sell() {
      await crypto.subtle.digest("SHA-256", new Uint8Array(8));
      sold++;
    }
    return { count: () => sold, sell };
  },
  async sqlite3() {
    const db = new (require(STORE).Database)("tickets.db");
    const all = promisify(db.all.bind(db));
    await all("create table if not exists tickets (seat text)");
    return {
      count: async () => (await all("select * from tickets")).length,
      sell: () => all("insert into tickets values ('a')"),
    };
  },
  // ioredis sends a script whole at first, and by its hash from then on.
  async script() {
    const redis = new (require("ioredis"))("redis://redis");
    redis.defineCommand("count", { numberOfKeys: 1, lua: "return redis.call('get', KEYS[1])" });
    return { count: async () => Number(await redis.count("sold")), sell: () => redis.incr("sold") };
  },
};
const { count, sell } = await STORES[STORE]();

async function buy() {
  if ((await count()) >= 4) return 409;
  await sell();
  return 201;
}

let served = 0;
let last = Promise.resolve();
createServer(async (request, response) => {
  if (request.method === "GET") return void response.end(String(await count()));
  const isPatient = FIXED === "1" || served++ < Number(WARM_UP);
  last = (isPatient ? last : Promise.race([last, setTimeout(8)])).then(buy);
  response.writeHead(await last).end();
}).listen(80);
