import { expect, test } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { conflict } from '../../../../core/api/meta/status-error.ts';
import { pods } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { replacePendingPods } from './blocker.ts';

const labels = { app: 'web' };
const terms = [{ labelSelector: { matchLabels: labels }, topologyKey: 'any' }];
const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
const blocker = { metadata: { namespace: 'shop' }, spec: { affinity } } as unknown as Pod;

test.for([
  ['is deleted at the second try', {}, ['1', '2']],
  ['stays if it has been scheduled', { nodeName: 'a' }, ['1']],
] as const)(
  'a pending pod whose deletion conflicts because it changed after it was listed %s',
  async ([, spec, tried]) => {
    const ownerReferences = [{ kind: 'ReplicaSet', controller: true }];
    const metadata = { name: 'web', uid: 'uid', labels, ownerReferences };
    const versions = [
      { metadata: { ...metadata, resourceVersion: '1' }, spec: {} },
      { metadata: { ...metadata, resourceVersion: '2' }, spec },
    ];
    const deletions: string[] = [];
    const api = {
      list: async () => ({ metadata: {}, items: [versions.shift()] }),
      async delete(
        _name: unknown,
        { preconditions }: { preconditions: { resourceVersion: string } },
      ) {
        if (deletions.push(preconditions.resourceVersion) === 1)
          throw conflict(pods, 'web', 'changed');
      },
    };
    await replacePendingPods({ resource: () => api } as unknown as Client, [blocker]);
    expect(deletions).toEqual(tried);
  },
);
