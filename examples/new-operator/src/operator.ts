// The operator: it creates a StatefulSet and a Service for each object, and reports their status.
import {
  controllerFor,
  defineOperator,
  services,
  setCondition,
  statefulSets,
  webhookFor,
  type ObjectOf,
  type StatefulSetSpec,
} from 'ordinalset';
import { kind } from './kind.ts';

const controller = controllerFor(kind, {
  owns: [statefulSets, services],
  // Add RBAC permissions with `uses: [may(secrets, 'get')]`. The tests report missing ones.
  async reconcile(object, { own, writeStatus }) {
    const spec = setFor(object);
    await own(services, { spec: { clusterIP: 'None', selector: spec.selector.matchLabels } });
    const set = await own(statefulSets, { spec });

    const readyReplicas = set.status?.readyReplicas ?? 0;
    const isReady = readyReplicas === object.spec.replicas;
    const ready = {
      type: 'Ready',
      status: isReady ? 'True' : 'False',
      reason: isReady ? 'AllReady' : 'Waiting',
      message: `${readyReplicas} of ${object.spec.replicas} members are ready`,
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

function setFor({ metadata: { name = '' }, spec }: ObjectOf<typeof kind>): StatefulSetSpec {
  const labels = { 'example.com/samples': name };
  const member = {
    name: 'member',
    image: spec.image,
    command: ['sh', '-c', 'trap exit TERM; date >> /data/starts; sleep 2147483647 & wait'],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const resources = { requests: { storage: spec.storage } };
  return {
    replicas: spec.replicas,
    serviceName: name,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [member] } },
    volumeClaimTemplates: [
      { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources } },
    ],
  };
}
