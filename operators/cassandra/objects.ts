// The Services, the PodDisruptionBudget, the ConfigMap and the OrdinalSets of a Cassandra.
import { dataRecordAnnotations, variantAnnotations, type OrdinalSet } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { awaitsHostId, type RingLedger } from './ledger.ts';
import {
  childName,
  CQL_PORT,
  nodesInJoinOrder,
  labelsOf,
  nameOf,
  rackOf,
  seedList,
} from './names.ts';
import { nodeScript } from './node-script.ts';
import { podTemplatesOf, rackLabels } from './pod-template.ts';

const MIN_SEEDS = 3;
/**
 * A label that no pod has. It is added to the client Service's selector, so that the Service has no
 * endpoints while Cassandra's default login still works.
 */
export const CLOSED_UNTIL_SECURED_LABEL = 'databases.ordinal.dev/closed-until-secured';

/** `NAME` lists the ready nodes for clients. Through `NAME-nodes`, all nodes find each other. */
export function buildServices(cassandra: Cassandra, isSecured = true) {
  const labels = labelsOf(cassandra);
  const spec = { clusterIP: 'None', selector: labels, ports: [{ name: 'cql', port: CQL_PORT }] };
  return [
    {
      metadata: { name: nameOf(cassandra), labels },
      spec: {
        ...spec,
        selector: isSecured ? labels : { ...labels, [CLOSED_UNTIL_SECURED_LABEL]: 'true' },
        publishNotReadyAddresses: false,
      },
    },
    {
      metadata: { name: childName(cassandra, 'nodes'), labels },
      spec: { ...spec, publishNotReadyAddresses: true },
    },
  ];
}

export function buildDisruptionBudget(cassandra: Cassandra) {
  const labels = labelsOf(cassandra);
  return {
    metadata: { name: childName(cassandra, 'nodes'), labels },
    spec: { maxUnavailable: 1, selector: { matchLabels: labels } },
  };
}

/** The data of the ConfigMap `NAME-ring`. Nodes read it when they start. */
export function ringConfigMapData(cassandra: Cassandra, ledger: RingLedger) {
  const { racks } = cassandra.spec;
  const seeds = nodesInJoinOrder(racks, Math.max(racks.length, MIN_SEEDS)).filter(
    (node) => node in ledger.members && node !== ledger.leaving,
  );
  // A node that restarts before its new host ID is in the ledger must be able to start.
  const hostIds = Object.values(ledger.members).flatMap((member) =>
    awaitsHostId(member) ? 'any' : (member.hostId ?? []),
  );
  return {
    'node.sh': nodeScript,
    'cluster-name': ledger.clusterName,
    'host-ids': hostIds.join('\n'),
    seeds: seedList(cassandra, seeds),
    ledger: JSON.stringify(ledger),
  };
}

export interface RackOptions {
  /** The nodes of all racks. */
  readonly nodes: readonly string[];
  /** The variant of the pod template. */
  readonly variant: string;
  /** Holds rolling updates. */
  readonly paused?: boolean;
}

export function buildRackSet(cassandra: Cassandra, rack: string, options: RackOptions): OrdinalSet {
  const { racks, storage, storageClassName, minReadySeconds, whenDeleted } = cassandra.spec;
  const labels = rackLabels(cassandra, rack);
  const pods = podTemplatesOf(cassandra, rack, options.variant);
  const claimSpec = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage } },
    storageClassName,
  };
  const spec = {
    replicas: options.nodes.filter((node) => rackOf(node) === rack).length,
    serviceName: childName(cassandra, 'nodes'),
    selector: { matchLabels: labels },
    // A node that is down must not keep the others from starting.
    podManagementPolicy: 'Parallel',
    minReadySeconds,
    paused: options.paused ?? false,
    // The group makes the racks update one after the other.
    updateStrategy: {
      rollingUpdate: { group: { name: nameOf(cassandra), order: racks.indexOf(rack) } },
    },
    persistentVolumeClaimRetentionPolicy: { whenDeleted },
    template: pods.template,
    ...(pods.patch && { overrides: [{ ordinals: ['0-999'], template: pods.patch }] }),
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
  };
  const objects = {
    [`ConfigMap/${childName(cassandra, 'ring')}`]: [],
    // Backups of earlier releases lack the applied-login Secret, so a restore falls back to the
    // superuser Secret.
    [`Secret/${childName(cassandra, 'applied-login')}`]: [
      `Secret/${childName(cassandra, 'superuser')}`,
    ],
  };
  const annotations = {
    ...variantAnnotations(options.variant, pods),
    ...dataRecordAnnotations({ objects }),
  };
  const metadata = { name: childName(cassandra, rack), labels, annotations };
  return { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', metadata, spec };
}
