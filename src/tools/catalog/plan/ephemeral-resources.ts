// The custom resources whose operators can run a store without a PVC, and when they do.
import { isJsonObject, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { fieldsAt, scalarText } from './operated-store.ts';
import type { Condition, FieldPath } from './operator.ts';

export interface EphemeralResource {
  /** `KIND.GROUP`. */
  readonly kinds: readonly string[];
  readonly name: string;
  /**
   * When the resource has no PVC: if a condition holds, if the section `emptyDirIn` has only an
   * `emptyDir`, or if none of the fields in `none` is set.
   */
  readonly when:
    | Condition
    | { readonly emptyDirIn: FieldPath }
    | { readonly none: readonly FieldPath[] };
  readonly advice: string;
}

const STRIMZI_SECTIONS = ['spec.kafka.storage', 'spec.zookeeper.storage', 'spec.storage'];

export const EPHEMERAL_RESOURCES: readonly EphemeralResource[] = [
  {
    kinds: ['Kafka.kafka.strimzi.io', 'KafkaNodePool.kafka.strimzi.io'],
    name: 'Kafka',
    when: {
      fields: STRIMZI_SECTIONS.flatMap((section) => [
        `${section}.type`,
        `${section}.volumes[].type`,
      ]),
      value: /^ephemeral$/,
    },
    advice: 'Use the type persistent-claim. An existing cluster needs a new node pool for that.',
  },
  {
    kinds: ['MariaDB.k8s.mariadb.com'],
    name: 'MariaDB',
    when: { fields: ['spec.storage.ephemeral'], value: /^true$/ },
    advice: 'Set spec.storage.size instead.',
  },
  {
    kinds: ['PerconaServerMongoDB.psmdb.percona.com'],
    name: 'MongoDB',
    when: { emptyDirIn: 'spec.replsets[].volumeSpec' },
    advice: 'Give the volumeSpec a persistentVolumeClaim instead.',
  },
  {
    kinds: ['PerconaXtraDBCluster.pxc.percona.com'],
    name: 'MySQL',
    when: { emptyDirIn: 'spec.pxc.volumeSpec' },
    advice: 'Give the volumeSpec a persistentVolumeClaim instead.',
  },
  {
    kinds: ['PerconaServerMySQL.ps.percona.com'],
    name: 'MySQL',
    when: { emptyDirIn: 'spec.mysql.volumeSpec' },
    advice: 'Give the volumeSpec a persistentVolumeClaim instead.',
  },
  {
    kinds: ['Prometheus.monitoring.coreos.com'],
    name: 'Prometheus',
    // If one of the last three fields is set, the samples are also stored elsewhere, so no PVC is
    // needed.
    when: {
      none: [
        'spec.storage.volumeClaimTemplate',
        'spec.volumes[].persistentVolumeClaim',
        'spec.remoteWrite[]',
        'spec.thanos.objectStorageConfig',
        'spec.thanos.objectStorageConfigFile',
      ],
    },
    advice: 'Set spec.storage.volumeClaimTemplate.',
  },
  {
    kinds: ['RabbitmqCluster.rabbitmq.com'],
    name: 'RabbitMQ',
    when: { fields: ['spec.persistence.storage'], value: /^0([KMGT]i?)?$/ },
    advice: 'Give it a size.',
  },
];

/**
 * Describes a custom resource whose store runs without a PVC. `why` is a clause that can follow
 * "because". Undefined if the store has a PVC, or if the kind is unknown.
 */
export function ephemeralStorageOf(object: KubernetesObject) {
  const type = `${object.kind}.${object.apiVersion.split('/')[0]}`;
  const row = EPHEMERAL_RESOURCES.find(({ kinds }) => kinds.includes(type));
  const why = row && reasonOf(row, object);
  return row && why !== undefined ? { name: row.name, advice: row.advice, why } : undefined;
}

function reasonOf({ when }: EphemeralResource, object: KubernetesObject): string | undefined {
  const setAt = (paths: readonly FieldPath[]) =>
    paths.flatMap((path) => [...fieldsAt(object, path)]);
  if ('none' in when) return setAt(when.none).length > 0 ? undefined : `${when.none[0]} is not set`;
  if ('emptyDirIn' in when) {
    // Percona's operators ignore an emptyDir beside a PVC.
    return setAt([when.emptyDirIn])
      .filter(
        ([, spec]) => isJsonObject(spec) && spec['emptyDir'] && !spec['persistentVolumeClaim'],
      )
      .map(([path]) => `${path}.emptyDir is set`)[0];
  }
  return setAt(when.fields)
    .filter(([, value]) => when.value.test(scalarText(value) ?? ''))
    .map(([path, value]) => `${path} is ${scalarText(value)}`)[0];
}
