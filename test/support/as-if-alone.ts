/**
 * Resets process-wide state. Test files share a thread, so an earlier file may have moved the clock or
 * registered secrets.
 */
import { givenSecrets, knownSecrets } from "../../sim/engine/text/secrets.ts";
import { WALL_START_MS } from "../../sim/engine/world/clocks/machine-clock.ts";
import { trialClock } from "../../sim/services/trials/trial-clock.ts";

trialClock.startMs = WALL_START_MS;
givenSecrets.forgetAll();
knownSecrets.forgetAll();
