import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { storageLimitFailure, hasStorageLimits } from './storage-limits.ts';

const MIB = 2 ** 20;

const container = (name: string, limit?: string) => ({
  name,
  resources: limit === undefined ? {} : { limits: { 'ephemeral-storage': limit } },
});
const pod = (limits: (string | undefined)[], sizeLimit?: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p' },
  spec: {
    containers: limits.map((limit, index) => container(`c${index}`, limit)),
    volumes: [{ name: 'tmp', emptyDir: sizeLimit === undefined ? {} : { sizeLimit } }],
  },
});
/** In MiB: the volume `tmp`, then the containers. */
const verdict = (subject: Pod, [tmp = 0, ...containers]: number[]) =>
  storageLimitFailure(subject, {
    emptyDirs: new Map([['tmp', tmp * MIB]]),
    containers: new Map(containers.map((mib, index) => [`c${index}`, mib * MIB])),
  })?.message;

test('hasStorageLimits() is true only for a pod with an ephemeral-storage limit or an emptyDir sizeLimit', () => {
  expect(hasStorageLimits(pod([undefined]))).toBe(false);
  expect(hasStorageLimits(pod([undefined], '1Mi'))).toBe(true);
  expect(hasStorageLimits(pod(['1Mi']))).toBe(true);
});

test('the limits of an emptyDir, of the pod and of a container are checked in this order', () => {
  expect(verdict(pod([undefined], '2Mi'), [2, 9])).toBeUndefined();
  expect(verdict(pod(['1Mi'], '2Mi'), [3, 9])).toBe(
    'Usage of EmptyDir volume "tmp" exceeds the limit "2Mi". ',
  );
  expect(verdict(pod(['1Mi', '3Mi']), [2, 1, 2])).toBe(
    'Pod ephemeral local storage usage exceeds the total limit of containers 4Mi. ',
  );
  expect(verdict(pod(['1Mi', '3Mi']), [0, 2, 1])).toBe(
    'Container c0 exceeded its local ephemeral storage limit "1Mi". ',
  );
  expect(verdict(pod(['1Mi', '3Mi']), [1, 1, 2])).toBeUndefined();
});
