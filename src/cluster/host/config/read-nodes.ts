// Reads the nodes of a configuration file, with their labels, taints, mounts and ports.
import { posix, resolve } from 'node:path';
import type { Taint } from '../../../core/api/generated/types.ts';
import { isIpv4Loopback } from '../../../core/api/meta/ip-address.ts';
import { validateLabelValue, validateQualifiedName } from '../../../core/api/meta/names.ts';
import type { PortMapping } from '../../net/services/plan/map-ports.ts';
import type { NodeMount } from '../../node/volume/node-mounts.ts';
import type { ConfigField } from './field.ts';

export interface NodeDraft {
  readonly isControlPlane: boolean;
  readonly labels: Record<string, string>;
  /** Undefined if the file specifies no taints. */
  taints: Taint[] | undefined;
  readonly mounts: NodeMount[];
}

export const newNode = (isControlPlane: boolean): NodeDraft => ({
  isControlPlane,
  labels: {},
  taints: undefined,
  mounts: [],
});

export function addLabel(node: NodeDraft, name: string, field: ConfigField): void {
  const value = field.text() ?? '';
  const [fault] = [...validateQualifiedName(name), ...validateLabelValue(value)];
  if (fault !== undefined) throw field.error(`is not a valid label: ${fault}`);
  node.labels[name] = value;
}

/** Accepts a map or `key=value:Effect`. */
export function addTaint(node: NodeDraft, field: ConfigField): void {
  const [, ...words] =
    typeof field.value === 'string' ? (/^([^=:]*)=?([^:]*):?(.*)$/s.exec(field.value) ?? []) : [];
  const parts =
    words.length > 0
      ? { key: field.part(words[0]), value: field.part(words[1]), effect: field.part(words[2]) }
      : field.members('key', 'value', 'effect');
  const key = parts.key.required();
  const value = parts.value.text() ?? '';
  const [fault] = [...validateQualifiedName(key), ...validateLabelValue(value)];
  if (fault !== undefined) throw field.error(`is not a valid taint: ${fault}`);
  const effect = parts.effect.text() ?? '';
  if (!EFFECTS.includes(effect)) throw field.error(`needs an effect: ${EFFECTS.join(', ')}`);
  const others = (node.taints ?? []).filter(
    (taint) => taint.key !== key || taint.effect !== effect,
  );
  node.taints = [...others, { key, effect, ...(value === '' ? {} : { value }) }];
}

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

/**
 * Accepts kind's format or k3d's `{ volume: "host:node:ro" }`. Paths are relative to the working
 * directory of `up`.
 */
export function readMount(field: ConfigField): NodeMount {
  const short = typeof field.value === 'string' ? field : field.at('volume');
  if (short.isThere) {
    if (short !== field)
      field
        .members('volume', 'nodeFilters')
        .nodeFilters.noEffect('the volume is mounted on all nodes');
    const [host, node = host, mode] = short.required().split(/(?<!^[a-z]):/i);
    return mountOf(short.part(host), short.part(node), mode === 'ro');
  }
  const { hostPath, containerPath, readOnly } = field.members(
    'hostPath',
    'containerPath',
    'readOnly',
    'selinuxRelabel',
    'propagation',
  );
  return mountOf(hostPath, containerPath, readOnly.flag());
}

/** Where k3s and kind keep the data of PVCs. */
const STORAGE_FOLDERS = [
  '/var/lib/rancher/k3s/storage',
  '/var/local-path-provisioner',
  '/opt/local-path-provisioner',
];

function mountOf(host: ConfigField, node: ConfigField, readOnly: boolean): NodeMount {
  if (!node.required().startsWith('/')) throw node.error('must be an absolute path');
  const hostPath = resolve(host.required());
  const nodePath = posix.resolve(node.required());
  if (STORAGE_FOLDERS.some((folder) => `${folder}/`.startsWith(`${nodePath}/`))) {
    node.noEffect(
      `the data of PVCs is not stored in ${hostPath}, but in the cluster's data directory, which \`ordinal down --wipe\` deletes`,
    );
  }
  return { hostPath, nodePath, readOnly };
}

/**
 * Reads a port mapping in kind's format or k3d's `{ port: "127.0.0.1:8080:80/tcp" }`. Returns no
 * mapping for a port range that has the same numbers on the host, or if no host port is specified.
 */
export function readPort(field: ConfigField): PortMapping[] {
  const { containerPort, hostPort, listenAddress, protocol } = portFields(field);
  // Node ports are published under their own numbers anyway.
  const isSameRange =
    containerPort.text()?.includes('-') && containerPort.text() === hostPort.text();
  if (isSameRange) return [];
  const nodePorts = portRange(containerPort);
  if (!nodePorts[0]) throw containerPort.error('must be a port number');
  const word = protocol.part(protocol.text()?.toUpperCase()).oneOf('TCP', 'UDP', 'SCTP');
  const address = listenAddress.text() ?? '127.0.0.1';
  const isLoopback = isIpv4Loopback(address);
  if (!isLoopback)
    listenAddress.noEffect('ports are published only on the loopback address of this machine');
  if (word === 'SCTP') protocol.noEffect('SCTP is not supported');
  // In kind, the host ports 0 and -1 mean any free port.
  const ports = hostPort.value === -1 ? [] : portRange(hostPort);
  if (!ports[0] || word === 'SCTP') return [];
  if (ports.length !== nodePorts.length)
    throw hostPort.error('must have ranges of the same length');
  return nodePorts.map((nodePort, index) => ({
    protocol: word === 'UDP' ? 'udp' : 'tcp',
    nodePort,
    at: { address: isLoopback ? address : '127.0.0.1', port: ports[index]! },
  }));
}

/**
 * The maximum size of a port range. The mappings reach the server in an environment variable, which
 * is limited to 128 KiB.
 */
const RANGE_PORTS_MAX = 500;

/** `80`, or `30000-30010`. */
function portRange(field: ConfigField): number[] {
  const [, from, to] = /^(\d+)-(\d+)$/.exec(field.text() ?? '') ?? [];
  if (from === undefined) return [field.port() ?? 0];
  const first = field.part(from).port() ?? 0;
  const last = field.part(to).port() ?? 0;
  const length = last - first + 1;
  if (length < 1 || length > RANGE_PORTS_MAX)
    throw field.error(`must be a range of 1 to ${RANGE_PORTS_MAX} ports`);
  return Array.from({ length }, (_, index) => first + index);
}

function portFields(field: ConfigField) {
  const short = typeof field.value === 'object' ? field.at('port') : field;
  if (!short.isThere)
    return field.members('containerPort', 'hostPort', 'listenAddress', 'protocol');
  if (short !== field) field.members('port', 'nodeFilters');
  const [ports = '', protocol] = short.required().split('/');
  const [inner, outer, address] = ports.split(':').toReversed();
  return {
    containerPort: short.part(inner),
    hostPort: short.part(outer),
    listenAddress: short.part(address),
    protocol: short.part(protocol),
  };
}
