/**
 * Reads the files in `examples/deploy` as Compose, Kubernetes and systemd would, to find the settings that
 * each node gets.
 */
import { readFileSync } from "node:fs";
import { parse, parseAllDocuments } from "yaml";

export interface Deployment {
  readonly nodes: readonly DeployedNode[];
  /** The nodes to which each DNS name resolves. */
  readonly names: Readonly<Record<string, readonly DeployedNode[]>>;
}

export interface DeployedNode {
  readonly hostname: string;
  readonly env: Readonly<Record<string, string>>;
  /** The persistent folders, which survive a restart of the process. */
  readonly folders: readonly string[];
}

/** The secrets that a user would fill in. */
export const SECRETS = { secret: "a long random text", password: "another one" };

const NODES = 3;

export function deployPath(file: string): string {
  return new URL(`../../examples/deploy/${file}`, import.meta.url).pathname;
}

function read(file: string): string {
  return readFileSync(deployPath(file), "utf8");
}

export function composeDeployment(): Deployment {
  const variables: Readonly<Record<string, string>> = {
    CACHE_SECRET: SECRETS.secret,
    CACHE_PASSWORD: SECRETS.password,
  };
  const text = read("compose.yaml").replaceAll(
    /\$\{(\w+):\?[^}]*\}/g,
    (_, name: string) => variables[name] ?? "",
  );
  const { services } = parse(text, { merge: true }) as { services: Record<string, ComposeService> };
  const nodes = Object.values(services).map(({ hostname, environment, volumes }) => ({
    hostname,
    env: Object.fromEntries(Object.entries(environment).map(([name, value]) => [name, String(value)])),
    folders: volumes.map((volume) => volume.split(":")[1] ?? ""),
  }));
  const aliases = Object.values(services).flatMap(({ networks }) => networks.default.aliases);
  return { nodes, names: Object.fromEntries(aliases.map((alias) => [alias, nodes])) };
}

interface ComposeService {
  readonly hostname: string;
  readonly environment: Readonly<Record<string, unknown>>;
  readonly volumes: readonly string[];
  readonly networks: { readonly default: { readonly aliases: readonly string[] } };
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly stringData: Readonly<Record<string, string>>;
  // oxlint-disable-next-line typescript/no-explicit-any -- the test of the files checks it against the types of Kubernetes
  readonly spec: any;
}

export function readManifests(file = "kubernetes.yaml"): Manifest[] {
  return parseAllDocuments(read(file)).map((document) => document.toJS() as Manifest);
}

export function kubernetesDeployment(): Deployment {
  const manifests = readManifests();
  const services = manifests.filter(({ kind }) => kind === "Service");
  const set = manifests.find(({ kind }) => kind === "StatefulSet") as Manifest;
  const pod = set.spec.template.spec;
  const [container] = pod.containers;
  const env: Record<string, string> = {};
  // Kubernetes adds a NAME_PORT variable for each service with a cluster IP, whatever the manifest says.
  for (const { metadata, spec } of services) {
    const name = metadata.name.toUpperCase().replaceAll("-", "_");
    if (spec.clusterIP !== "None") env[`${name}_PORT`] = "tcp://10.0.0.1:6379";
  }
  for (const { name, value, valueFrom } of container.env) {
    const asked = valueFrom?.secretKeyRef;
    const secret = manifests.find(({ kind, metadata }) => kind === "Secret" && metadata.name === asked?.name);
    const isThere = secret?.stringData[asked?.key] !== undefined;
    env[name] = value ?? (isThere ? SECRETS[asked.key as keyof typeof SECRETS] : "");
  }
  // By default, a StatefulSet starts its second pod only when the first is ready.
  const together = set.spec.podManagementPolicy === "Parallel" ? set.spec.replicas : 1;
  const nodes = Array.from({ length: together }, (_, index) => ({
    hostname: `${set.metadata.name}-${index}`,
    env,
    folders: container.volumeMounts.map(({ mountPath }: { mountPath: string }) => mountPath),
  }));
  // A DNS name must list the pods before they are ready, because they need to find each other to become
  // ready.
  const listing = services.filter(
    ({ spec }) =>
      spec.clusterIP === "None" &&
      spec.publishNotReadyAddresses === true &&
      spec.selector.app === set.spec.template.metadata.labels.app,
  );
  return { nodes, names: Object.fromEntries(listing.map(({ metadata }) => [metadata.name, nodes])) };
}

/** The systemd unit, running on three machines with the host names that its settings list. */
export function systemdDeployment(): Deployment {
  const lines = (text: string, pattern: RegExp): [string, string][] =>
    [...text.matchAll(pattern)].map(([, name = "", value = ""]) => [name, value]);
  const unit = read("phyxius-cache.service").replaceAll("%S", "/var/lib");
  const env = {
    ...Object.fromEntries(lines(unit, /^Environment=(\w+)=(.*)$/gm)),
    ...Object.fromEntries(lines(read("phyxius-cache.env"), /^(\w+)=(.*)$/gm)),
  };
  if (env["PHYXIUS_SECRET"] === "") env["PHYXIUS_SECRET"] = SECRETS.secret;
  if (env["PHYXIUS_PASSWORD"] === "") env["PHYXIUS_PASSWORD"] = SECRETS.password;
  const folders = lines(unit, /^(State)Directory=(.*)$/gm).map(([, folder]) => `/var/lib/${folder}`);
  const nodes = Array.from({ length: NODES }, (_, index) => ({
    hostname: `cache-${index + 1}.internal`,
    env,
    folders,
  }));
  return { nodes, names: Object.fromEntries(nodes.map((node) => [node.hostname, [node]])) };
}
