import { Reporter } from "../../../engine/run/assertions/reporter.ts";
import { portablePath, withoutPortablePaths } from "../host/paths.ts";
import { ownPlace } from "../program/places.ts";

/** Records a program's assertions, with places that are the same in every checkout. */
export class ProgramReporter extends Reporter {
  protected override placeIn(stack: string): string | undefined {
    const place = ownPlace(stack);
    return place && withoutPortablePaths(portablePath(place));
  }
}
