// The Service and the OrdinalSet of a MongoDB.
import {
  dataRecordAnnotations,
  variantAnnotations,
  withOrdinals,
  type OrdinalSetSpec,
} from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import {
  ACCEPTED_VERSION,
  FCV,
  labelsOf,
  nameOf,
  PORT,
  REPLICA_SET_ID,
  ROLE_LABEL,
  SUPPORTED_FCVS,
} from './names.ts';
import type { PodStage } from './pod-stage.ts';
import { podTemplatesOf } from './pod-template.ts';

const ALL_ORDINALS = '0-399';
const ARBITER_ORDINAL = 300;
const ARBITER_STORAGE = '2Gi';

/**
 * Waits while the operator makes the primary step down. If the operator is not running, the hook
 * gives up after a minute, and mongod steps down by itself when it is stopped.
 */
const HAND_OVER_SCRIPT =
  'for _ in $(seq 60); do grep -qx primary /etc/pod/role || exit 0; sleep 1; done';

export function buildService(mongodb: MongoDB) {
  const labels = labelsOf(mongodb);
  return {
    metadata: { labels },
    spec: {
      clusterIP: 'None',
      // Members have to find each other before they can become ready.
      publishNotReadyAddresses: true,
      selector: labels,
      ports: [{ name: 'mongodb', port: PORT }],
    },
  };
}

export interface SetOptions {
  readonly ordinals: readonly number[];
  /** The ordinals whose members must not run. They keep their PVCs. */
  readonly offline?: readonly number[];
  /** The variant of the pod template. */
  readonly variant: string;
  /** Default: the final stage, as `finalStage` returns it. */
  readonly stage?: PodStage;
  /** The VolumeSnapshot from which the first member's PVC is created. */
  readonly snapshot?: string | undefined;
  /** The FCVs that the version in the spec can open. Empty if that version is unknown. */
  readonly fcvs?: readonly string[];
}

export function buildMongodbSet(mongodb: MongoDB, options: SetOptions) {
  const { ordinals, offline = [], variant } = options;
  const { members, hidden, arbiters, storage, storageLimit, storageClassName } = mongodb.spec;
  const labels = labelsOf(mongodb);
  const pods = podTemplatesOf(mongodb, variant, options.stage);
  const chosen = withOrdinals(ordinals);
  const canFailOver = members > 1 && members + hidden + arbiters > 2;
  const spec: OrdinalSetSpec = {
    ...chosen,
    ...(offline.length > 0 && { ordinals: { ...chosen.ordinals, offline: [...offline] } }),
    serviceName: nameOf(mongodb),
    selector: { matchLabels: labels },
    podManagementPolicy: 'Parallel',
    // Allow only one member to be down at a time. Not every member votes, so keeping a majority of
    // the pods would not guarantee a majority of the votes.
    minAvailable: Math.max(0, ordinals.length - offline.length - 1),
    leader: { selector: { matchLabels: { [ROLE_LABEL]: 'primary' } } },
    ...(canFailOver && { hooks: { handOver: { command: ['sh', '-c', HAND_OVER_SCRIPT] } } }),
    ...(storageLimit !== undefined && { volumeGrowth: { limit: storageLimit } }),
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Retain' },
    template: pods.template,
    volumeClaimTemplates: dataClaim({
      accessModes: ['ReadWriteOnce'],
      storageClassName,
      resources: { requests: { storage } },
    }),
    overrides: overridesOf(mongodb, options.snapshot),
  };
  const metadata = {
    name: nameOf(mongodb),
    namespace: mongodb.metadata.namespace,
    labels,
    annotations: {
      ...variantAnnotations(variant, pods),
      ...dataRecordAnnotations({ claimAnnotations: [REPLICA_SET_ID, FCV] }),
      [ACCEPTED_VERSION]: mongodb.spec.version,
      [SUPPORTED_FCVS]: options.fcvs?.join() ?? '',
    },
  };
  return { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', metadata, spec };
}

const dataClaim = (spec: object) => [{ metadata: { name: 'data' }, spec }];

function overridesOf({ spec }: MongoDB, snapshot: string | undefined) {
  const arbiterClaim = dataClaim({ resources: { requests: { storage: ARBITER_STORAGE } } });
  const dataSource = {
    apiGroup: 'snapshot.storage.k8s.io',
    kind: 'VolumeSnapshot',
    name: snapshot,
  };
  return [
    ...(spec.template ? [{ ordinals: [ALL_ORDINALS], template: sortKeys(spec.template) }] : []),
    { ordinals: [ARBITER_ORDINAL], volumeClaimTemplates: arbiterClaim },
    ...(snapshot ? [{ ordinals: [0], volumeClaimTemplates: dataClaim({ dataSource }) }] : []),
  ];
}

/**
 * Sorts object keys recursively, because an older OrdinalSet controller restarts members even if
 * only the order of keys has changed.
 */
function sortKeys<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sortKeys) as T;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, child]) => [key, sortKeys(child)])) as T;
}
