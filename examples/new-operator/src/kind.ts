// The kind: its type, defaults, rules and CustomResourceDefinition are all made of this.
import { defineCustomKind, field } from 'ordinalset';

export const kind = defineCustomKind({
  group: 'example.com',
  version: 'v1alpha1',
  kind: 'SampleKind',
  plural: 'samples',
  spec: field.object({
    replicas: field.integer({ default: 3, minimum: 0, description: 'How many members it has.' }),
    image: field.string({ default: 'busybox:1' }),
    storage: field.quantity({
      default: '1Gi',
      description: 'Of each member.',
      rules: [{ rule: 'self == oldSelf', message: 'a StatefulSet keeps the size of its volumes' }],
    }),
  }),
  status: field.object({ readyReplicas: field.integer(), conditions: field.conditions() }),
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Members', type: 'integer', jsonPath: '.status.readyReplicas' },
  ],
});
