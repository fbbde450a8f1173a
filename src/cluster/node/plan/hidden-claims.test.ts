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

test("an image VOLUME below a PVC's mount path causes a warning that it hides part of the PVC", () => {
  expect(hiddenClaimWarnings(pod, container, ['/var/lib/db/data'])).toEqual([
    expect.stringMatching(/VOLUME \/var\/lib\/db\/data, which hides .* PVC data-db-0/),
  ]);
});

test.for(['/var/lib/db', '/var/lib', '/var/lib/db2', '/var/lib/db/tmp/x'])(
  'the image VOLUME %s hides no part of the PVC, and causes no warning',
  (path) => expect(hiddenClaimWarnings(pod, container, [path])).toEqual([]),
);
