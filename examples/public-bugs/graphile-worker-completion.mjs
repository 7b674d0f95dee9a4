/** Adds a job for each request, and runs it. If the runner reports an error, the service exits in order. */
import { run } from "graphile-worker";
import { answerWith } from "./requests.mjs";

try {
  const runner = await run({ connectionString: "postgres://app@db/app", taskList: { mail() {} } });
  answerWith(async () => (await runner.addJob("mail")).id);
  await runner.promise;
} catch (error) {
  console.error(error.message);
}
process.exit(1);
