import { expect, test } from 'vitest';
import type { Pod } from '../../../../../core/api/generated/types.ts';
import { controllerReference, type KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { outdatedPodsWarning } from './outdated-pods.ts';

const metadataOf = (name: string) => ({ namespace: 'shop', name, uid: name });
const data = { password: '', token: '' };
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: metadataOf('db'), data };
const setOf = (name: string, type: string) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: metadataOf(name),
  spec: { updateStrategy: { type } },
});

function podOf(name: string, key: string, owner?: KubernetesObject): Pod {
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'db', key } } }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadataOf(name), ownerReferences: owner ? [controllerReference(owner)] : [] },
    spec: { containers: [{ name: 'main', env }] },
    status: { phase: 'Running' },
  };
}

test('each running pod that has the key gets a step that really restarts it', () => {
  const workloads = [setOf('api', 'RollingUpdate'), setOf('manual', 'OnDelete')];
  const pods = [
    podOf('api-0', 'password', workloads[0]),
    podOf('manual-0', 'password', workloads[1]),
    podOf('alone', 'password'),
    podOf('unrelated', 'token'),
    { ...podOf('done', 'password'), status: { phase: 'Succeeded' } },
  ];
  expect(outdatedPodsWarning({ secret, keys: ['password'], pods, workloads })).toEqual([
    expect.stringMatching(/: api-0, manual-0, alone$/),
    'After the restore, run `ordinal rollout restart statefulset/api -n shop && ordinal delete pod manual-0 -n shop`, and delete and recreate pod alone, which no controller owns',
    expect.objectContaining({ rule: 'outdated-password', severity: 'warning' }),
  ]);
});
