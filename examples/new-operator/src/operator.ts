// The operator: it creates a StatefulSet and a Service for each object, and reports their status.
import {
  controllerFor,
  defineOperator,
  refuseForeign,
  services,
  setCondition,
  statefulSets,
  webhookFor,
  type Named,
  type ObjectOf,
  type StatefulSetSpec,
} from 'ordinalset';
import { kind } from './kind.ts';

const controller = controllerFor(kind, {
  owns: [statefulSets, services],
  // Add RBAC permissions with `uses: [may(secrets, 'get')]`. The tests report missing ones.
  async reconcile(object, { cached, own, writeStatus }) {
    const labels = labelsOf(object);
    // `own` would take over somebody else's object of the same name.
    refuseForeign(cached(services).get(object.metadata), { owner: object, labels });
    refuseForeign(cached(statefulSets).get(object.metadata), { owner: object, labels });
    await own(services, { metadata: { labels }, spec: { clusterIP: 'None', selector: labels } });
    const set = await own(statefulSets, { metadata: { labels }, spec: setFor(object) });

    const { replicas = 0, readyReplicas = 0, updatedReplicas = 0 } = set.status ?? {};
    // Until its controller has seen the new spec, the set's status describes the old pods.
    const updated =
      set.status?.observedGeneration === set.metadata.generation ? updatedReplicas : 0;
    const isReady = [replicas, readyReplicas, updated].every((n) => n === object.spec.replicas);
    const ready = {
      type: 'Ready',
      status: isReady ? 'True' : 'False',
      reason: isReady ? 'AllReady' : 'Waiting',
      message: `${readyReplicas} of ${object.spec.replicas} members are ready, and ${updated} are updated`,
      observedGeneration: object.metadata.generation,
    };
    const conditions = setCondition(object.status?.conditions, ready, new Date());
    await writeStatus({ readyReplicas, conditions });
  },
});

// For checks that a CEL rule cannot express. An operator without webhooks needs no certificate.
const webhook = webhookFor(kind, {
  validate({ spec }, { warn }) {
    if (spec.replicas === 2) warn('two members have no majority when one fails');
    return spec.image.endsWith(':latest') ? 'name a version of the image' : undefined;
  },
});

export const operator = defineOperator({
  name: 'sample-operator',
  kinds: [kind],
  controllers: [controller],
  webhooks: [webhook],
});

type Resource = Named<ObjectOf<typeof kind>>;

const labelsOf = ({ metadata }: Resource) => ({ 'example.com/samples': metadata.name });

function setFor(object: Resource): StatefulSetSpec {
  const { metadata, spec } = object;
  const labels = labelsOf(object);
  const member = {
    name: 'member',
    image: spec.image,
    command: ['sh', '-c', 'trap exit TERM; date >> /data/starts; sleep 2147483647 & wait'],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const resources = { requests: { storage: spec.storage } };
  return {
    replicas: spec.replicas,
    serviceName: metadata.name,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [member] } },
    volumeClaimTemplates: [
      { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources } },
    ],
  };
}
