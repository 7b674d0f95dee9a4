/** Works out which program a project's container starts, and how its paths map to paths on this computer. */
import { existsSync } from "node:fs";
import posix from "node:path/posix";
import { ignoredAmong } from "../../nodejs/files/git-ignore.ts";
import { mapFields } from "../../workloads/openapi/json.ts";
import { isFile, type Kind, pathFrom, type Variables } from "../draft.ts";
import { kindBy } from "../kinds.ts";
import { follow } from "./commands.ts";
import type { ComposeService } from "./compose.ts";
import { hostPathOf, type Image, type Mount, readDockerfile } from "./dockerfile.ts";
import type { CommandContext, Started } from "./follower.ts";
import { packageOf, pathInBuild } from "./locate.ts";
import { basename, dirname, join, relative } from "../../nodejs/host/paths.ts";

export interface Container {
  /** Undefined if the project has no Compose file. */
  readonly service: ComposeService | undefined;
  readonly dockerfile: string;
  readonly image: Image;
  readonly workdir: string;
  /** The paths that the Dockerfile copies and that Compose mounts. */
  readonly mounts: readonly Mount[];
  /**
   * The folders in which the command may start, likeliest first. Empty if the container runs no package from
   * the project.
   */
  readonly folders: readonly string[];
}

/**
 * Matches variables that refer to tools and folders inside the image, and so do not apply in the simulator.
 */
const OF_IMAGE =
  /^(?:PATH|NODE_PATH|NODE_EXTRA_CA_CERTS|(?:\w+_)?HOME|(?:NPM|YARN|PNPM|COREPACK|LD|PUPPETEER|PLAYWRIGHT|CHROME)_\w+)$/i;
/** Matches system folders that a simulated machine either already has or does not need. */
const OF_SYSTEM =
  /^\/(?:tmp$|etc\/(?:localtime|timezone)|dev|proc|sys|(?:var\/)?run\/docker|root|home\/\w+\/?(?:\.|$))|node_modules|\/\.?(?:pnpm|yarn|npm|next)\b/;
const SETTINGS = /\.(?:[cm]?[jt]s|json5?|ya?ml|toml|ini|conf)$/;

export const shortName = (image: string): string => basename(image).replace(/[:@].*/, "");
const isIn = (folder: string, path: string): boolean => `${path}/`.startsWith(`${folder}/`);

/**
 * Describes a Compose service's container or, without a service, the container of the Dockerfile in `folder`.
 */
export function containerOf(folder: string, service?: ComposeService): Container {
  const build =
    service === undefined
      ? { context: folder, dockerfile: join(folder, "Dockerfile"), target: "", args: {} }
      : service.build;
  const image = readDockerfile(build ?? { context: folder, dockerfile: "", target: "", args: {} });
  const workdir = posix.resolve(image.workdir, service?.workingDir ?? ".");
  const mounts = [
    ...image.copies,
    ...(service?.mounts ?? []).toSorted((a, b) => a.target.length - b.target.length),
  ];
  const isNode = build !== undefined || /^(?:node|bun)$/.test(shortName(service?.image ?? ""));
  // If the Dockerfile does not show where files are copied, guess from the working directory: /app/api may be
  // ./api.
  const parts = service?.workingDir?.split("/").filter(Boolean) ?? [];
  const guesses =
    build === undefined ? [] : parts.slice(1).map((_, at) => join(build.context, ...parts.slice(at + 1)));
  const packages =
    build === undefined
      ? (service?.mounts ?? []).map(({ source }) => source)
      : [dirname(build.dockerfile), build.context];
  const folders = [
    ...[hostPathOf(mounts, workdir) ?? [], guesses]
      .flat()
      .filter((each) => existsSync(each) || pathInBuild(each) !== undefined)
      // If the build folder does not exist yet, also try its package, since the build may be a copy with the
      // same start scripts.
      .flatMap((each) => (existsSync(each) ? each : [each, packageOf(each) ?? each])),
    ...packages.filter((each) => isFile(join(each, "package.json"))),
  ].filter((each) => isNode && (packageOf(each) !== undefined || service === undefined));
  return {
    service,
    dockerfile: build?.dockerfile ?? "",
    image,
    workdir,
    mounts,
    folders: [...new Set(folders)],
  };
}

export function kindOf(service: ComposeService): Kind | undefined {
  const names =
    service.build === undefined ? [service.image] : [readDockerfile(service.build).base, service.name];
  return names.map((name) => kindBy("image", shortName(name))).find(Boolean);
}

export const commandOf = ({ service, image }: Container): readonly string[] => [
  ...(service?.entrypoint ?? image.entrypoint),
  ...(service?.command ?? (service?.entrypoint === undefined ? image.command : [])),
];

/**
 * Follows the container's command in each candidate folder, and returns the first result that starts a
 * program.
 */
export function startedIn(
  container: Container,
  placeOf: (folder: string) => CommandContext,
): Started | undefined {
  const { service, image, mounts, folders } = container;
  const hostPath = (path: string): string | undefined => hostPathOf(mounts, path);
  const whole = commandOf(container);
  const entrypoint = service?.entrypoint ?? image.entrypoint;
  const tried = folders.map((folder) => follow(whole, { ...placeOf(folder), hostPath }));
  const found = tried.find(({ launches }) => launches.length > 0);
  if (found !== undefined || entrypoint.length === 0) return found ?? tried[0];
  // If the entrypoint could not be interpreted, assume that it ends by running the container's command.
  const plain = folders
    .map((folder) => follow(whole.slice(entrypoint.length), { ...placeOf(folder), hostPath }))
    .find(({ launches }) => launches.length > 0);
  plain?.leftOut.unshift(`the entrypoint ${entrypoint[0]}`);
  return plain ?? tried[0];
}

export const imageVariables = ({ image }: Container): Variables =>
  Object.fromEntries(Object.entries(image.env).filter(([name]) => !OF_IMAGE.test(name)));

export interface Disk {
  /** The folders that the simulated machine needs, and that may not exist on this computer. */
  readonly folders: string[];
  /**
   * The environment variables, with container paths of project files translated to paths on this computer.
   */
  readonly env: Variables;
  /** Descriptions of the mounts that cannot be reproduced, so the program will not find their files. */
  readonly leftOut: string[];
  /**
   * Config files that the Docker image renames. The program looks for `target`, which does not exist outside
   * the container.
   */
  readonly renamed: (readonly [source: string, target: string])[];
}

/** Maps a container's mounts and volumes to this computer. `cwd` is the program's working directory here. */
export function diskOf(container: Container, cwd: string, variables: Variables): Disk {
  const { service, image, workdir, mounts } = container;
  const isInWorkdir = (path: string): boolean => workdir !== "/" && isIn(workdir, path);
  const above = mounts.filter(({ target }) => isIn(target, workdir));
  const inProject = (path: string): string =>
    hostPathOf(above, path) ?? join(cwd, posix.relative(workdir, path));
  const bound = (service?.mounts ?? []).filter(({ target }) => !isIn(target, workdir));
  const ignored = ignoredAmong(bound.map(({ source }) => source));
  // Treat a git-ignored folder as empty, since it holds data from a developer's local runs.
  const given = bound.filter(({ source }) => isFile(source) || (existsSync(source) && !ignored.has(source)));
  const empty = [
    ...image.folders,
    ...[...(service?.volumes ?? []), ...bound.filter((each) => !given.includes(each))].map(
      ({ target }) => target,
    ),
  ].filter((path) => !OF_SYSTEM.test(path) && !isIn(path, workdir) && path !== "/");
  const used = new Set<Mount>();
  function here(name: string, path: string): string {
    const mount = given.findLast(({ target }) => isIn(target, path));
    if (mount !== undefined) used.add(mount);
    const found = mount === undefined ? inProject(path) : (hostPathOf([mount], path) as string);
    // A URL prefix such as `/app` looks like a file path, so also require a mount, a telling variable name or
    // a file.
    const isPath =
      mount !== undefined ||
      (isInWorkdir(path) &&
        (/DIR|PATH|FILE|ROOT|FOLDER/.test(name) || empty.some((each) => isIn(each, path)) || isFile(found)));
    return isPath ? pathFrom(cwd, found) : path;
  }
  const env = mapFields(variables, (value, name) =>
    String(value).replace(/(?<=^|^file:)\/(?!\/)[^?]*/, (path) => here(name, path)),
  );
  const isCommitted = (path: string): boolean => existsSync(path) && ignoredAmong([path]).size === 0;
  const folders = empty.flatMap((path) => {
    if (!isInWorkdir(path)) return path;
    return isCommitted(inProject(path)) ? [] : inProject(path);
  });
  const isInPlace = ({ source, target }: Mount): boolean =>
    [inProject(target), join(cwd, posix.relative(workdir, target))].includes(source);
  const words = commandOf(container).flatMap((part) => part.split(/[\s;&"']+/));
  const hasProgram = ({ source, target }: Mount): boolean =>
    isIn(source, cwd) && words.some((word) => isIn(target, word));
  const renamed = [...new Map(mounts.map(({ source, target }) => [target, source]))]
    .filter(([target, source]) => isInWorkdir(target) && SETTINGS.test(target) && isFile(source))
    .filter(([target, source]) => basename(target) !== basename(source))
    .map(
      ([target, source]) =>
        [source, join(hostPathOf(mounts, posix.dirname(target)) ?? cwd, basename(target))] as const,
    )
    .filter(([, target]) => !existsSync(target) && existsSync(dirname(target)));
  return {
    renamed,
    folders: [...new Set(folders)],
    env,
    leftOut: given
      .filter(
        (each) =>
          !used.has(each) &&
          !isInPlace(each) &&
          !hasProgram(each) &&
          !OF_SYSTEM.test(each.target) &&
          hostPathOf(image.copies, each.target) !== each.source,
      )
      .map(({ source, target }) => `the mount of ${relative(cwd, source) || "."} at ${target}`),
  };
}
