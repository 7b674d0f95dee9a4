// A program that imports the cache, with a dependency that requires it.
import { CacheError } from "phyxius-cache";
import useCache from "./commonjs.cjs";

void useCache(CacheError).then(() => console.log("both forms ran"));
