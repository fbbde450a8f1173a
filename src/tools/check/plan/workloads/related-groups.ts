// Finds the groups of pods that are one database. A wrong guess harms no data here, so names and
// labels count too, which also join shards and the pools of an operator.
import { type KubernetesObject, nameOf } from '../../../../core/api/meta/object.ts';
import { partsOfDatabase } from '../../../members/plan/companions.ts';
import type { PodGroup, CheckedApplication } from '../subject.ts';
import { selects, servicesIn, servicesOf } from './servers.ts';
import { settingsOf } from './settings.ts';

const ROLE_WORDS =
  'primary|master|leader|writer?|rw|replicas?|read(er|only)?|ro|secondary|slaves?|standby|' +
  'follower|sentinel|arbiter|hidden|mongos|configsvr|cfg|shard-?\\d*|rs\\d+|data|hot|warm|cold|' +
  'ingest|coordinating|client|controllers?|brokers?|nodes?|servers?|pool-\\d+';
const ROLE_SUFFIX = new RegExp(`(^|-)(${ROLE_WORDS})(-(${ROLE_WORDS}))*$`);

/** The name without the words for roles at its end: `db` for `db-read-replicas`. */
export const nameWithoutRole = (name: string): string => name.replace(ROLE_SUFFIX, '');

/** Operators put the name of the whole database in one of these labels. */
const CLUSTER_LABELS = [
  'cnpg.io/cluster',
  'strimzi.io/cluster',
  'postgres-operator.crunchydata.com/cluster',
  'elasticsearch.k8s.elastic.co/cluster-name',
  'opster.io/opensearch-cluster',
  'v1.min.io/tenant',
  'redisfailovers.databases.spotahome.com/name',
  'cluster-name',
];

const UPSTREAM =
  /replicaof|slaveof|master|primary|leader|seed|upstream|basebackup|configdb|quorum|monitor/i;

/**
 * Whether a line of the configuration of `group` that matches `topic` names a Service of `other`.
 */
export function refersToServiceOf(
  subject: CheckedApplication,
  { group, other }: { group: PodGroup; other: PodGroup },
  topic = /./,
): boolean {
  const own = servicesOf(subject, group);
  const hosts = servicesOf(subject, other)
    .filter((service) => !own.includes(service))
    .map(nameOf);
  if (hosts.length === 0) return false;
  const host = new RegExp(`(^|[\\s=@,.:"']|//)(${hosts.join('|')})($|[\\s.,:"'])`);
  const containers = [...group.podSpec.containers, ...(group.podSpec.initContainers ?? [])];
  const texts = [
    ...containers.map(({ command, args }) => [...(command ?? []), ...(args ?? [])].join(' ')),
    ...settingsOf(subject, group, containers).map(({ name, value }) => `${name}=${value}`),
  ];
  const lines = texts.flatMap((text) => text.split('\n'));
  // The host name is removed first, so that a name such as `redis-master` does not itself match
  // `topic`.
  return lines.some((line) => host.test(line) && topic.test(line.replace(host, ' ')));
}

/** Returns `start`, and those of `groups` that belong to its database. */
export function groupsOfDatabase(
  subject: CheckedApplication,
  start: PodGroup,
  groups: readonly PodGroup[],
): PodGroup[] {
  const first = workloadOf(start);
  const byWorkload = new Map([
    [first, start],
    ...groups.map((group) => [workloadOf(group), group] as const),
  ]);
  return partsOfDatabase(first, {
    workloads: [...byWorkload.keys()],
    objects: subject.objects,
    isRelated: (part, other) => seemRelated(subject, byWorkload.get(part)!, byWorkload.get(other)!),
  }).map(({ workload }) => byWorkload.get(workload)!);
}

/** Pods that an operator creates directly have no workload. */
const workloadOf = ({
  controller,
  kind,
  name,
  namespace,
  labels,
  podSpec,
}: PodGroup): KubernetesObject =>
  controller ??
  ({
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, namespace },
    spec: { template: { metadata: { labels }, spec: podSpec } },
  } as KubernetesObject);

function seemRelated(subject: CheckedApplication, left: PodGroup, right: PodGroup) {
  if (left.namespace !== right.namespace) return false;
  const label = CLUSTER_LABELS.find((key) => left.labels[key] && right.labels[key]);
  if (label) return left.labels[label] === right.labels[label];
  return (
    nameWithoutRole(left.name) === nameWithoutRole(right.name) ||
    servicesIn(subject, left.namespace).some(
      (service) => selects(service, left.labels) && selects(service, right.labels),
    ) ||
    refersToServiceOf(subject, { group: left, other: right }, UPSTREAM) ||
    refersToServiceOf(subject, { group: right, other: left }, UPSTREAM) ||
    undefined
  );
}
