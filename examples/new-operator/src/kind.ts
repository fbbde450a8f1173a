// The custom resource. Its type, defaults, validation rules and CRD are derived from this.
import { defineCustomKind, field } from 'ordinalset';

export const kind = defineCustomKind({
  group: 'example.com',
  version: 'v1alpha1',
  kind: 'SampleKind',
  plural: 'samples',
  spec: field.object({
    replicas: field.integer({ default: 3, minimum: 0, description: 'The number of members.' }),
    image: field.string({ default: 'busybox:1' }),
    storage: field.quantity({
      default: '1Gi',
      description: 'The size of the volume of each member.',
      rules: [{ rule: 'self == oldSelf', message: 'a StatefulSet keeps the size of its volumes' }],
    }),
  }),
  status: field.object({ readyReplicas: field.integer(), conditions: field.conditions() }),
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Members', type: 'integer', jsonPath: '.status.readyReplicas' },
  ],
});
