// Reads a cluster configuration file: kind's format, extended with k3d's fields and some of
// Ordinal's.
import { isPodNetwork, VALID_POD_NETWORK_TEXT } from '../../../core/api/core/node/pod-network.ts';
import { EMULATED_VERSIONS, type EmulatedVersion } from '../../../core/api/emulated-version.ts';
import { gatesOf } from '../../../core/api/feature-gates.ts';
import type { ClusterLayout } from '../../embedded/layout.ts';
import { CLUSTER_NAME, NODES_MAX, type UpOptions } from '../lifecycle/up-options.ts';
import { ConfigField } from './field.ts';
import { applyPatch } from './kubeadm-patches.ts';
import { readAdmission } from './read-admission.ts';
import { addLabel, addTaint, newNode, readMount, readPort, type NodeDraft } from './read-nodes.ts';
import { readRegistries, registryPortOf } from './read-registries.ts';

type ConfigOption = 'name' | 'port' | 'emulatedVersion' | 'httpPort' | 'httpsPort' | 'registryPort';

export interface ClusterConfig {
  readonly options: Pick<UpOptions, 'nodes' | 'featureGates' | 'layout'> & {
    readonly [Name in ConfigOption]?: UpOptions[Name] | undefined;
  };
  /** The text of a registries.yaml. */
  readonly registries: string | undefined;
  /** One sentence for each setting that has no effect. */
  readonly notes: readonly string[];
}

const KIND = 'kind.x-k8s.io/v1alpha4';
const VERSIONS = [
  'ordinal.dev/v1alpha1',
  KIND,
  'k3d.io/v1alpha5',
  'k3d.io/v1alpha4',
  'k3d.io/v1alpha3',
];
const OF_K3D = /^\s*"?apiVersion"?:\s*["']?k3d\.io\//m;
const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';

/** Fields of kind and k3d that have no effect in Ordinal, with the reason. */
const IDLE = {
  runtimeConfig: 'the same APIs are always served',
  kubeadmConfigPatchesJSON6902: 'Ordinal does not use kubeadm',
  containerdConfigPatches: 'Ordinal has a built-in registry; configure mirrors in `registries`',
  containerdConfigPatchesJSON6902: 'Ordinal does not use containerd',
  options: 'Ordinal does not use k3s',
  env: 'nodes do not run as containers',
  network: 'nodes do not run as containers',
  subnet: 'nodes do not run as containers',
  files: 'nodes do not run as containers; use `volumes`',
  token: 'nodes need no token to join',
  hostAliases: "pods resolve the names in this machine's /etc/hosts",
} as const;

// prettier-ignore
const FIELDS = [
  'apiVersion', 'kind', 'name', 'metadata', 'nodes', 'servers', 'agents', 'image', 'ports', 'volumes',
  'registries', 'admission', 'networking', 'kubeAPI', 'featureGates', 'kubeadmConfigPatches',
] as const;
type Fields = Record<(typeof FIELDS)[number], ConfigField>;

export interface ConfigEnvironment {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads a file that the configuration names. */
  readonly readFile: (path: string) => string;
}

/**
 * Parses a configuration file called `name`. Throws OrdinalError `ORD_CONFIG`, with the line and
 * field of the mistake.
 */
export function readConfig(
  text: string,
  name: string,
  { env, readFile }: ConfigEnvironment,
): ClusterConfig {
  const notes: string[] = [];
  const root = ConfigField.parse(OF_K3D.test(text) ? withVariables(text, env) : text, {
    name,
    notes,
  });
  const isOfKind = root.at('apiVersion').oneOf(...VERSIONS) === KIND;
  root.at('kind').oneOf('Cluster', 'Simple');
  const fields = root.members(...FIELDS, ...(Object.keys(IDLE) as (keyof typeof IDLE)[]));
  for (const [idle, why] of Object.entries(IDLE)) root.at(idle).noEffect(why);
  const { layout, images } = readLayout(fields, isOfKind);
  const registries = readRegistries(fields.registries, readFile);
  const emulatedVersion = versionOf([fields.image, ...images]);
  const options = {
    name: readName(fields),
    nodes: layout.nodes.length,
    layout,
    emulatedVersion,
    featureGates: readGates(fields.featureGates, { emulatedVersion, isOfKind }),
    ...readNetworking(fields),
    registryPort: registryPortOf(fields.registries.at('create')),
  };
  return { options, registries, notes };
}

/**
 * Substitutes `$NAME` and `${NAME}` in the whole text, as k3d does. An unset variable becomes an
 * empty string.
 */
function withVariables(text: string, env: ConfigEnvironment['env']): string {
  return text.replaceAll(
    /\$(?:\{(\w+)\}|(\w+))/g,
    (_, braced?: string, bare?: string) => env[braced ?? bare ?? ''] ?? '',
  );
}

function readName({ name, metadata }: Fields): string | undefined {
  const field = name.isThere ? name : metadata.members('name').name;
  const text = field.text() || undefined;
  if (text === undefined || CLUSTER_NAME.test(text)) return text;
  throw field.error('must consist of lower-case letters, digits and -, and start with a letter');
}

function readLayout(
  fields: Fields,
  isOfKind: boolean,
): { layout: ClusterLayout; images: ConfigField[] } {
  const listed = typeof fields.nodes.value === 'number' ? [] : fields.nodes.items().map(readNode);
  const drafts = listed.length > 0 ? listed.map(({ node }) => node) : countedNodes(fields);
  if (drafts.length > NODES_MAX)
    throw fields.nodes.error(`must not have more than ${NODES_MAX} entries`);
  // The first node is always a control plane node.
  const nodes = drafts.toSorted(
    (one, other) => Number(other.isControlPlane) - Number(one.isControlPlane),
  );
  const plugins: Record<string, boolean> = {};
  const patched = { nodes, first: nodes[0], plugins };
  for (const patch of fields.kubeadmConfigPatches.items()) applyPatch(patch, patched);
  for (const { node, own } of listed) {
    for (const patch of own.kubeadmConfigPatches.items())
      applyPatch(patch, { ...patched, nodes: [node] });
  }
  const isKeptFree = isOfKind && nodes.some(({ isControlPlane }) => !isControlPlane);
  const common = fields.volumes.items().map(readMount);
  const ports = [
    ...fields.ports.items(),
    ...listed.flatMap(({ own }) => own.extraPortMappings.items()),
  ];
  const layout = {
    nodes: nodes.map(({ isControlPlane, labels, taints, mounts }) => ({
      labels: { ...(isControlPlane ? { [CONTROL_PLANE]: '' } : {}), ...labels },
      taints:
        taints ??
        (isControlPlane && isKeptFree ? [{ key: CONTROL_PLANE, effect: 'NoSchedule' }] : []),
      mounts: [...mounts, ...common],
    })),
    ports: ports.flatMap(readPort),
    admission: readAdmission(fields.admission, plugins),
  };
  return { layout, images: listed.map(({ own }) => own.image) };
}

function readNode(field: ConfigField) {
  // prettier-ignore
  const own = field.members(
    'role', 'labels', 'taints', 'image', 'extraMounts', 'extraPortMappings',
    'kubeadmConfigPatches', 'kubeadmConfigPatchesJSON6902',
  );
  const node = newNode(own.role.oneOf('control-plane', 'worker') !== 'worker');
  for (const [name, value] of own.labels.entries()) addLabel(node, name, value);
  if (own.taints.isThere) node.taints = [];
  for (const taint of own.taints.items()) addTaint(node, taint);
  node.mounts.push(...own.extraMounts.items().map(readMount));
  own.kubeadmConfigPatchesJSON6902.noEffect(IDLE.kubeadmConfigPatchesJSON6902);
  return { node, own };
}

function countedNodes({ nodes, servers, agents }: Fields): NodeDraft[] {
  const first = servers.whole(NODES_MAX) ?? 1;
  const all = typeof nodes.value === 'number' ? nodes.whole(NODES_MAX) : undefined;
  const length = all ?? first + (agents.whole(NODES_MAX) ?? 0);
  return Array.from({ length }, (_, index) => newNode(index < first));
}

/** `kindest/node:v1.37.0` asks for that version of Kubernetes. */
function versionOf(images: readonly ConfigField[]): EmulatedVersion | undefined {
  const versions = images.map((image) => {
    const found = EMULATED_VERSIONS.find((version) => image.text()?.includes(`:v${version}.`));
    if (!found)
      image.noEffect(`the supported Kubernetes versions are ${EMULATED_VERSIONS.join(' and ')}`);
    return found;
  });
  return versions.find(Boolean);
}

function readGates(
  field: ConfigField,
  file: { emulatedVersion: EmulatedVersion | undefined; isOfKind: boolean },
) {
  const known = (file.emulatedVersion ? [file.emulatedVersion] : EMULATED_VERSIONS).flatMap(
    gatesOf,
  );
  const gates: Record<string, boolean> = {};
  for (const [name, value] of field.entries()) {
    if (known.includes(name)) gates[name] = value.flag();
    else if (file.isOfKind) value.noEffect('Ordinal does not have this feature gate');
    else
      throw value.error(
        `is an unknown feature gate (known gates: ${[...new Set(known)].join(', ')})`,
      );
  }
  return gates;
}

function readNetworking({ networking, kubeAPI }: Fields) {
  // prettier-ignore
  const { apiServerPort, httpPort, httpsPort, podSubnet, ...others } = networking.members(
    'apiServerPort', 'httpPort', 'httpsPort', 'apiServerAddress', 'ipFamily', 'podSubnet',
    'serviceSubnet', 'disableDefaultCNI', 'kubeProxyMode', 'dnsSearch',
  );
  const { hostPort, ...place } = kubeAPI.members('hostPort', 'host', 'hostIP');
  const asHere: unknown[] = ['127.0.0.1', 'ipv4', false];
  for (const field of Object.values({ ...others, ...place })) {
    if (!asHere.includes(field.value)) field.noEffect('this network setting cannot be changed');
  }
  const port = apiServerPort.value === -1 ? 0 : (apiServerPort.port() ?? hostPort.port());
  const podNetwork = isPodNetwork(podSubnet.value) ? podSubnet.value : undefined;
  if (!podNetwork) podSubnet.noEffect(`it must be ${VALID_POD_NETWORK_TEXT}`);
  return { port, podNetwork, httpPort: httpPort.port(), httpsPort: httpsPort.port() };
}
