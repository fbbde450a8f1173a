import { expect, test } from 'vitest';
import { zeroValuedFields } from './zero-object.ts';

test.each([
  ['ConfigMap', {}],
  ['Pod', { spec: { containers: null }, status: {} }],
  [
    'StatefulSet',
    {
      spec: {
        selector: null,
        serviceName: '',
        template: { metadata: {}, spec: { containers: null } },
        updateStrategy: {},
      },
      status: { replicas: 0, availableReplicas: 0 },
    },
  ],
])('API-509: an empty %s has the zero values that Go serializes', (type, members) => {
  expect(zeroValuedFields(type)).toEqual(members);
});
