import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { hiddenClaimWarnings } from './hidden-claims.ts';

const container = {
  name: 'db',
  volumeMounts: [
    { name: 'data', mountPath: '/var/lib/db/' },
    { name: 'scratch', mountPath: '/var/lib/db/tmp' },
  ],
};
const volumes = [
  { name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } },
  { name: 'scratch', emptyDir: {} },
];
const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db-0' },
  spec: { containers: [container], volumes },
};

test('a VOLUME below the mount of a PVC is reported', () => {
  expect(hiddenClaimWarnings(pod, container, ['/var/lib/db/data'])).toEqual([
    expect.stringMatching(/VOLUME \/var\/lib\/db\/data, which hides .* PVC data-db-0/),
  ]);
});

test.for(['/var/lib/db', '/var/lib', '/var/lib/db2', '/var/lib/db/tmp/x'])(
  'VOLUME %s hides no part of the PVC',
  (path) => expect(hiddenClaimWarnings(pod, container, [path])).toEqual([]),
);
