// What a MongoDB is made of. All members are in one OrdinalSet, so that one budget guards them and
// the primary is the last of all; the hundreds of an ordinal say what its member is for.
import { withOrdinals, type OrdinalSetSpec, type PodSpec } from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';

export const PORT = 27_017;
/** The same for all: data that are restored under another name know theirs. */
export const REPLICA_SET = 'rs0';
export const LABEL = 'databases.ordinal.dev/mongodb';
export const ROLE = 'databases.ordinal.dev/role';
/** The condition of a pod whose member is primary, secondary or arbiter. */
export const IN_STEP = 'databases.ordinal.dev/in-step';

const PURPOSES = ['members', 'hidden', 'delayed', 'arbiters'] as const;
const AS_MONGODB = { runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999 };

export const purposeOf = (ordinal: number) => PURPOSES[Math.floor(ordinal / 100)] ?? 'members';
export const nameOf = ({ metadata }: MongoDB, ...parts: (string | number)[]) =>
  [metadata.name, ...parts].join('-');
export const labelsOf = (mongodb: MongoDB) => ({ [LABEL]: nameOf(mongodb) });

/** Never an address: that changes with the pod. */
export function hostOf(mongodb: MongoDB, ordinal: number): string {
  const { metadata, spec } = mongodb;
  const service = `${nameOf(mongodb)}.${metadata.namespace}.svc.${spec.clusterDomain}`;
  return `${nameOf(mongodb, ordinal)}.${service}:${PORT}`;
}

/** Undefined for a host that is none of ours. */
export function ordinalOf(mongodb: MongoDB, host: string): number | undefined {
  const ordinal = Number(/^[^.]*-(\d{1,3})\./.exec(host)?.[1]);
  return hostOf(mongodb, ordinal) === host ? ordinal : undefined;
}

export function wantedOrdinals({ spec }: MongoDB): number[] {
  return PURPOSES.flatMap((purpose, hundreds) =>
    Array.from({ length: spec[purpose] }, (_, index) => hundreds * 100 + index),
  );
}

export function serviceOf(mongodb: MongoDB) {
  const [labels, ports] = [labelsOf(mongodb), [{ name: 'mongodb', port: PORT }]];
  // Members must find each other to become ready.
  const spec = { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels, ports };
  return { metadata: { labels }, spec };
}

/** The operator has the primary step down; without it mongod does so itself when it is stopped. */
const HAND_OVER = `for _ in $(seq 60); do grep -qx primary /etc/pod/role || exit 0; sleep 1; done`;

/** `isNew`: no replica set is known yet. */
export function setOf(mongodb: MongoDB, ordinals: readonly number[], isNew = false) {
  const { members, hidden, arbiters, storage, storageLimit, storageClassName } = mongodb.spec;
  const [{ spec }, labels, accessModes] = [mongodb, labelsOf(mongodb), ['ReadWriteOnce']];
  const claim = (claimSpec: object) => [{ metadata: { name: 'data' }, spec: claimSpec }];
  const size = (amount: string) => ({ resources: { requests: { storage: amount } } });
  const snapshot = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot' };
  const restored = claim({ dataSource: { ...snapshot, name: spec.restoreFrom } });
  const hasSuccessor = members > 1 && members + hidden + arbiters > 2;
  const set: OrdinalSetSpec = {
    ...withOrdinals(ordinals),
    serviceName: nameOf(mongodb),
    selector: { matchLabels: labels },
    podManagementPolicy: 'Parallel',
    // One at a time: not all members vote, so a majority of them is not one of the votes.
    minAvailable: ordinals.length - 1,
    leader: { selector: { matchLabels: { [ROLE]: 'primary' } } },
    ...(hasSuccessor && { hooks: { handOver: { command: ['sh', '-c', HAND_OVER] } } }),
    ...(storageLimit !== undefined && { volumeGrowth: { limit: storageLimit } }),
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Retain' },
    template: { metadata: { labels }, spec: podOf(mongodb) },
    volumeClaimTemplates: claim({ accessModes, storageClassName, ...size(storage) }),
    overrides: [
      ...(spec.template ? [{ ordinals: ['0-399'], template: sorted(spec.template) }] : []),
      { ordinals: [300], volumeClaimTemplates: claim(size('2Gi')) },
      ...(isNew && spec.restoreFrom ? [{ ordinals: [0], volumeClaimTemplates: restored }] : []),
    ],
  };
  const metadata = { name: nameOf(mongodb), namespace: mongodb.metadata.namespace, labels };
  return { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', metadata, spec: set };
}

/** The engine takes an override whose keys have another order for a change. */
function sorted<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sorted) as T;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, one]) => [key, sorted(one)])) as T;
}

function podOf(mongodb: MongoDB): PodSpec {
  const { version, image = `mongo:${version}`, args } = mongodb.spec;
  // It refuses a key that its group may read, as the files of a Secret are.
  const start = 'umask 077 && cat /etc/mongodb/key >/tmp/key && umask 007 && exec mongod "$@"';
  const own = ['--bind_ip_all', '--dbpath=/data/db', '--keyFile=/tmp/key'];
  const labelSelector = { matchLabels: labelsOf(mongodb) };
  const podAffinityTerm = { labelSelector, topologyKey: 'kubernetes.io/hostname' };
  const [apart, seccompProfile] = [{ weight: 100, podAffinityTerm }, { type: 'RuntimeDefault' }];
  const role = { path: 'role', fieldRef: { fieldPath: `metadata.labels['${ROLE}']` } };
  const mounts = { data: '/data/db', key: '/etc/mongodb', pod: '/etc/pod', tmp: '/tmp' };
  return {
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 60,
    readinessGates: [{ conditionType: IN_STEP }],
    securityContext: { ...AS_MONGODB, fsGroupChangePolicy: 'OnRootMismatch', seccompProfile },
    affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [apart] } },
    containers: [
      {
        name: 'mongod',
        image,
        command: ['sh', '-c', start, 'mongod', `--replSet=${REPLICA_SET}`, ...own],
        args: [...args],
        ports: [{ name: 'mongodb', containerPort: PORT }],
        readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 2 },
        terminationMessagePolicy: 'FallbackToLogsOnError',
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        volumeMounts: Object.entries(mounts).map(([name, mountPath]) => ({ name, mountPath })),
      },
    ],
    volumes: [
      { name: 'key', secret: { secretName: nameOf(mongodb, 'keyfile') } },
      { name: 'pod', downwardAPI: { items: [role] } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
}

/** For `ordinal plan`: the set as it will be in the end, and what happens on the way there. */
export function foresee(wanted: MongoDB, live: MongoDB | undefined) {
  const [before, after] = [wantedOrdinals(live ?? wanted), wantedOrdinals(wanted)];
  const told = (these: number[], others: number[], words: string) =>
    these.filter((one) => !others.includes(one)).map((one) => `${nameOf(wanted, one)} ${words}`);
  const leaving = told(before, after, 'leaves the replica set; then its pod and its volume go');
  const joining = told(after, before, 'joins the replica set, and has no vote without the data');
  return { sets: [setOf(wanted, after, !live)], notes: [...leaving, ...joining] };
}
