// Small clusters for the tests of the audit.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { Usage } from '../../core/api/storage/volume-usage.ts';
import { judgeCluster, type AuditAcceptance } from './plan/judge-cluster.ts';
import { writeReport } from './report/write-report.ts';

const HOUR_MS = 3_600_000;
const NOW_MS = Date.parse('2026-06-10T12:00:00Z');
export const hoursAgo = (hours: number) => new Date(NOW_MS - hours * HOUR_MS).toISOString();

type Fields = { metadata?: object; spec?: object; status?: object };

interface Options {
  usage?: Record<string, Usage>;
  unread?: string[];
  accepted?: AuditAcceptance[];
  maxAgeMs?: number;
}

/** `type` is as in `velero.io/v1 Backup`. */
export function object(
  type: string,
  name: string,
  { metadata = {}, ...rest }: Fields = {},
): KubernetesObject {
  const [apiVersion = '', kind = ''] = type.split(' ');
  const basics = { name, namespace: 'shop', uid: `uid-${name}`, creationTimestamp: hoursAgo(1000) };
  return { apiVersion, kind, metadata: { ...basics, ...metadata }, ...rest };
}

export const claim = (name: string, metadata = {}) =>
  object('v1 PersistentVolumeClaim', name, {
    metadata,
    spec: { volumeName: `pv-${name}`, storageClassName: 'disk' },
    status: { phase: 'Bound', capacity: { storage: '1Gi' } },
  });

export const buildPersistentVolume = (name: string, spec = {}, phase = 'Bound') =>
  object('v1 PersistentVolume', `pv-${name}`, {
    metadata: { namespace: undefined },
    spec: {
      capacity: { storage: '1Gi' },
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { namespace: 'shop', name },
      ...spec,
    },
    status: { phase },
  });

const volumeMounts = [{ name: 'data', mountPath: '/data' }];
const containers = [
  { name: 'main', image: 'app', volumeMounts, readinessProbe: { tcpSocket: { port: 1 } } },
];

export const set = (spec = {}, metadata = {}) =>
  object('apps/v1 StatefulSet', 'db', {
    metadata,
    spec: {
      replicas: 1,
      template: { metadata: { labels: { app: 'db' } }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
      ...spec,
    },
  });

export const member = (ordinal: number, nodeName = `node-${ordinal}`) =>
  object('v1 Pod', `db-${ordinal}`, {
    metadata: {
      ownerReferences: [{ kind: 'StatefulSet', name: 'db', uid: 'uid-db', controller: true }],
    },
    spec: {
      nodeName,
      containers,
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-db-${ordinal}` } }],
    },
  });

export const DATABASE = [set(), member(0), claim('data-db-0'), buildPersistentVolume('data-db-0')];

export function audit(
  objects: KubernetesObject[],
  { usage = {}, unread = [], accepted = [], maxAgeMs }: Options = {},
) {
  const lists = new Map<string, KubernetesObject[]>([['cronjobs.batch', []]]);
  for (const one of objects) {
    const plural = `${one.kind.toLowerCase()}s`.replace(/(ss|ch)s$/, '$1es');
    const resource = [plural, ...one.apiVersion.split('/').slice(0, -1)].join('.');
    lists.set(resource, [...(lists.get(resource) ?? []), one]);
  }
  const gaps = unread.map((resource: string) => ({ resource, reason: 'refused' }));
  const inventory = {
    objects: lists,
    usage: new Map(Object.entries(usage)),
    gaps,
    nodeCount: lists.get('nodes')?.length,
  };
  const judgement = judgeCluster(inventory, { nowMs: NOW_MS, maxAgeMs, accepted });
  return writeReport(judgement, {
    acceptedGaps: new Map(),
    write: ({ how, commands }) => ({
      how,
      commands: commands.map(({ program, args }) => [program, ...args].join(' ')),
    }),
  });
}

/** The state of a PVC's backup, with the severity and the message of the finding about that. */
export function backupVerdictOf(
  objects: KubernetesObject[],
  unread: string[] = [],
  name = 'data-db-0',
) {
  const { volumes, findings } = audit(objects, { unread });
  const { severity, message } =
    findings.find(
      (finding) => finding.rule === 'no-backup' && finding.object.endsWith(`/${name}`),
    ) ?? {};
  const { backup } = volumes.find((row) => row.object === `pvc/${name}`) ?? {};
  return [backup, severity, message].filter(Boolean).join(' ');
}

/** Each field has a manager of its own, which wrote it that many hours ago. */
export function withFieldsEditedHoursAgo(
  one: KubernetesObject,
  hours: Record<string, number>,
): KubernetesObject {
  const managedFields = Object.entries(hours).map(([path, ago]) => ({
    time: hoursAgo(ago),
    fieldsV1: path.split('.').reduceRight((inner, name) => ({ [`f:${name}`]: inner }), {}),
  }));
  return { ...one, metadata: { ...one.metadata, generation: 2, managedFields } };
}

export const RBAC = ['clusterrolebindings.rbac.authorization.k8s.io'];

/** Gives the rules to the default account of a namespace, in `scope` or else everywhere. */
export function grant(namespace: string, rules: object[], scope?: string) {
  const group = 'rbac.authorization.k8s.io/v1';
  const metadata = { namespace: scope };
  const kind = scope === undefined ? 'ClusterRole' : 'Role';
  const subjects = [{ kind: 'ServiceAccount', namespace, name: 'default' }];
  const roleRef = { kind, name: 'granted' };
  return [
    { ...object(`${group} ${kind}`, 'granted', { metadata }), rules },
    { ...object(`${group} ${kind}Binding`, 'granted', { metadata }), subjects, roleRef },
  ] as const;
}
