// An operator for Redis. For each object it creates a StatefulSet whose first pod is the primary.
// It reports when all replicas are in sync, and stops the pods in order.
import {
  controllerFor,
  defineCustomKind,
  defineOperator,
  field,
  services,
  setCondition,
  statefulSets,
  type ObjectOf,
  type ReconcileContext,
  type StatefulSetSpec,
} from 'ordinalset';

export const redises = defineCustomKind({
  group: 'example.com',
  version: 'v1',
  kind: 'Redis',
  plural: 'redises',
  spec: field.object({
    replicas: field.integer({ minimum: 1, default: 3 }),
    image: field.string({ default: 'redis:8' }),
  }),
  status: field.object({ readyReplicas: field.integer(), conditions: field.conditions() }),
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Members', type: 'integer', jsonPath: '.status.readyReplicas' },
  ],
});

type Redis = ObjectOf<typeof redises>;
type Context = ReconcileContext<Redis>;

export const redisOperator = defineOperator({
  name: 'redis-operator',
  kinds: [redises],
  controllers: [
    controllerFor(redises, {
      owns: [statefulSets, services],
      reconcile,
      finalizers: { 'example.com/redis': end },
    }),
  ],
});

async function reconcile(redis: Redis, { own, writeStatus, recorder }: Context): Promise<void> {
  const selector = { redis: redis.metadata.name ?? '' };
  await own(services, { spec: { clusterIP: 'None', selector, ports: [{ port: 6379 }] } });
  const set = await own(statefulSets, setFor(redis, redis.spec.replicas));

  const readyReplicas = set.status?.readyReplicas ?? 0;
  const isReady = readyReplicas === redis.spec.replicas;
  const [status, reason] = isReady ? ['True', 'InStep'] : ['False', 'Starting'];
  const message = `${readyReplicas} of ${redis.spec.replicas} members are ready`;
  const before = redis.status?.conditions;
  const conditions = setCondition(before, { type: 'Ready', status, reason, message }, new Date());
  await writeStatus({ readyReplicas, conditions });
  if (isReady && conditions !== before) recorder.event(redis, 'Normal', { reason, message });
}

/** Deleting a set stops all pods at once. Scaling it down stops the primary last. */
async function end(redis: Redis, { own }: Context): Promise<boolean> {
  const { metadata, status } = await own(statefulSets, setFor(redis, 0));
  return status?.replicas === 0 && status.observedGeneration === metadata.generation;
}

function setFor(redis: Redis, replicas: number): { spec: StatefulSetSpec } {
  const { name = '' } = redis.metadata;
  const labels = { redis: name };
  const copy = `--replicaof ${name}-0.${name} 6379`;
  const script = `case $HOSTNAME in *-0) set -- ;; *) set -- ${copy} ;; esac
    exec redis-server --protected-mode no --dir /data --appendonly yes "$@"`;
  const inStep = 'redis-cli info replication | grep -E "role:master|master_link_status:up"';
  const container = {
    name: 'redis',
    image: redis.spec.image,
    command: ['sh', '-c', script],
    readinessProbe: { exec: { command: ['sh', '-c', inStep] }, periodSeconds: 1 },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const resources = { requests: { storage: '1Gi' } };
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources } };
  return {
    spec: {
      replicas,
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
      volumeClaimTemplates: [claim],
    },
  };
}
