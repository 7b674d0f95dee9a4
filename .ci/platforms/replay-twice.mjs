// Runs the plans of these trace files twice, in a project that has installed the package. Prints a line of
// JSON for each.
import { readTrace, replay } from "cache-sim/sim";

for (const file of process.argv.slice(2)) {
  const { plan } = readTrace(file).value;
  try {
    const [first, second] = [await replay(plan), await replay(plan)];
    const { history } = first.outcome.record;
    const answers = history.map(({ output, error }) => output ?? error);
    const answeredCount = first.outcome.statistics.operations.ok;
    console.log(
      JSON.stringify({ file, hashes: [first.traceHash, second.traceHash], answeredCount, answers }),
    );
  } catch (error) {
    console.log(JSON.stringify({ file, error: error.message }));
  }
}
