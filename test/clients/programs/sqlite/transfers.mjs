/** Reports what it finds, commits ten rows, and stays in a transaction that has already overwritten pages on the disk. */
import { open, value } from "./open.mjs";

const db = open("/tmp/bank.db");
db.exec(`${process.env.PRAGMAS}; pragma cache_size = 2; create table if not exists t (n, padding)`);
const found = ["pragma integrity_check", "select count(*) from t", "select total(n) from t"];
console.log(found.map((sql) => value(db, sql)).join());
console.error(value(db, "select datetime() || ' ' || random()"));
for (let i = 0; i < 10; i++) db.exec("insert into t values (1, randomblob(3000))");
db.exec("begin; update t set n = 1000");
db.prepare("select n from t").iterate().next();
setInterval(() => {}, 1000);
