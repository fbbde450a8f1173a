// An operator for Redis. For each object it creates a StatefulSet whose first pod is the primary.
// It reports when all replicas are in sync, and stops the pods in order.
import {
  controllerFor,
  defineCustomKind,
  defineOperator,
  field,
  isControlledBy,
  refuseForeign,
  services,
  setCondition,
  statefulSets,
  type Named,
  type ObjectMeta,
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

type Redis = Named<ObjectOf<typeof redises>>;
type Context = ReconcileContext<ObjectOf<typeof redises>>;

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

async function reconcile(redis: Redis, context: Context): Promise<void> {
  const { cached, own, writeStatus, recorder } = context;
  const labels = { redis: redis.metadata.name };
  refuseForeign(cached(services).get(redis.metadata), { owner: redis, labels });
  refuseForeign(cached(statefulSets).get(redis.metadata), { owner: redis, labels });
  const spec = { clusterIP: 'None', selector: labels, ports: [{ port: 6379 }] };
  await own(services, { metadata: { labels }, spec });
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
async function end(redis: Redis, { cached, own }: Context): Promise<boolean> {
  const set = cached(statefulSets).get(redis.metadata);
  if (set && !isControlledBy(set, redis)) return true;
  const { metadata, status } = await own(statefulSets, setFor(redis, 0));
  return status?.replicas === 0 && status.observedGeneration === metadata.generation;
}

function setFor(redis: Redis, replicas: number): { metadata: ObjectMeta; spec: StatefulSetSpec } {
  const { name } = redis.metadata;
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
    metadata: { labels },
    spec: {
      replicas,
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
      volumeClaimTemplates: [claim],
    },
  };
}
