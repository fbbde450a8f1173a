// What a restore checks before it replaces the data of members.
import { expect, test } from 'vitest';
import type { ContainerStatus, Pod } from '../../src/core/api/generated/types.ts';
import {
  deployments,
  persistentVolumeClaims,
  pods,
  secrets,
  statefulSets,
} from '../../src/core/api/resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { operationContextOf } from '../../src/core/volume-copy/operation-context.ts';
import { openCluster } from '../../src/index.ts';
import { archiveReader } from '../../src/tools/backup/read/archive-reader.ts';
import type { ReadBackup } from '../../src/tools/backup/read/read-backup.ts';
import { planInPlace } from '../../src/tools/backup/restore/in-place/in-place-plan.ts';
import {
  refuseUsedClaim,
  type PodHistory,
} from '../../src/tools/backup/restore/in-place/unused-claims.ts';
import { claimOf, podOf, useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: 'serviceaccount' });

test('a restore in place warns of the Secrets that have changed since the backup', async () => {
  const namespace = await cluster.namespace('rotated');
  const labels = { app: 'db' };
  const names = ['password', 'certificate'];
  const envFrom = names.map((name) => ({ secretRef: { name } }));
  const containers = [{ name: 'c', image: 'db', envFrom }];
  const objects = [
    await cluster.create(statefulSets, {
      metadata: { namespace, name: 'db' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
        volumeClaimTemplates: [{ ...claimOf(namespace, 'data'), metadata: { name: 'data' } }],
      },
    }),
    await cluster.create(persistentVolumeClaims, claimOf(namespace, 'data-db-0')),
    ...(await Promise.all(
      names.map((name) =>
        cluster.create(secrets, { metadata: { namespace, name }, stringData: { key: 'old' } }),
      ),
    )),
  ];
  const backup: ReadBackup = {
    name: 'nightly',
    info: { format: 1, created: '', ordinal: '' },
    objects,
    volumes: [{ namespace, claim: 'data-db-0', kind: 'tar', compression: 'gz', files: [] }],
    reader: archiveReader('nightly', () => expect.unreachable('a plan reads no data')),
    data: () => expect.unreachable('a plan reads no data'),
  };
  const warnings: string[] = [];
  const plan = () =>
    planInPlace(
      openCluster({ kubeconfig: cluster.kubeconfig, namespace }),
      { backup, subject: { kind: 'StatefulSet', namespace, name: 'db' } },
      operationContextOf({ warn: (...warning: Warning) => warnings.push(warningLine(...warning)) }),
    );
  await plan();
  expect(warnings).toEqual([]);
  const rotation = { type: 'merge', body: { stringData: { key: 'new' } } } as const;
  await cluster.client.resource(secrets).patch({ namespace, name: 'password' }, rotation);
  await plan();
  expect(warnings).toEqual([
    expect.stringMatching(/^Secret password has changed since the backup/),
  ]);
});

test('an in-place restore does not require stopping a pod that mounts another subPath', async () => {
  const namespace = await cluster.namespace('shared');
  const labels = { app: 'wiki' };
  const mounting = (subPath: string) => ({
    containers: [
      { name: 'c', image: 'i', volumeMounts: [{ name: 'data', mountPath: '/data', subPath }] },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'shared' } }],
  });
  const template = { metadata: { labels }, spec: mounting('wiki') };
  const objects = [
    await cluster.create(deployments, {
      metadata: { namespace, name: 'wiki' },
      spec: { selector: { matchLabels: labels }, template },
    }),
    await cluster.create(persistentVolumeClaims, claimOf(namespace, 'shared')),
  ];
  await cluster.create(
    pods,
    podOf(namespace, 'blog', { spec: { ...mounting('blog'), nodeName: 'a' } }),
  );
  const backup: ReadBackup = {
    name: 'nightly',
    info: { format: 1, created: '', ordinal: '' },
    objects,
    volumes: [{ namespace, claim: 'shared', kind: 'tar', compression: 'gz', files: [] }],
    reader: archiveReader('nightly', () => expect.unreachable('a plan reads no data')),
    data: () => expect.unreachable('a plan reads no data'),
  };
  const plan = planInPlace(
    openCluster({ kubeconfig: cluster.kubeconfig, namespace }),
    { backup, subject: { kind: 'Deployment', namespace, name: 'wiki' } },
    operationContextOf({}),
  );
  await expect(plan).rejects.toMatchObject({
    message: expect.stringContaining('replace the whole volume, which pod blog uses'),
    action: expect.stringContaining('name pvc/shared with --in-place'),
  });
});

const memberPod = (uid: string, container?: Partial<ContainerStatus>): Pod => {
  const never = { name: 'c', image: 'db', imageID: '', ready: false, restartCount: 0 };
  const containerStatuses = container ? [{ ...never, ...container }] : [];
  const metadata = { name: 'db-0', uid };
  return { apiVersion: 'v1', kind: 'Pod', metadata, status: { containerStatuses } };
};
const RAN = { containerID: 'containerd://1' };
const UNKNOWN = { state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } } };
const pending = memberPod('a');
const running = memberPod('a', RAN);

async function verdict(history: PodHistory, volumeName?: string, namespace = 'default') {
  const claim = claimOf(namespace, 'data-db-0', volumeName ? { volumeName } : {});
  const typed = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim };
  return await refuseUsedClaim(cluster.client, typed, history).then(() => 'unused', String);
}

test.for<[string, Pod | undefined, Pod[], string]>([
  ['stayed pending', pending, [pending], 'unused'],
  ['was stopped before its container started', pending, [memberPod('a', UNKNOWN)], 'unused'],
  ['ran on its earlier volume', running, [running, memberPod('b')], 'unused'],
  ['started during the restore', pending, [running], 'pod db-0 has run on it'],
  ['had no pod and started', undefined, [running], 'pod db-0 has run on it'],
  ['started again in between', running, [running, memberPod('b', RAN)], 'has run on it'],
  ['was replaced unobserved', pending, [memberPod('b')], 'may have run on it'],
])(
  'a restore treats a new PVC as unused only if no pod can have run on it: a member that %s',
  async ([, first, stopped, expected]) => {
    expect(await verdict({ first, stopped }, 'volume')).toContain(expected);
    expect(await verdict({ first, stopped })).toBe('unused');
  },
);

test('a new PVC that another pod uses is not deleted', async () => {
  const namespace = await cluster.namespace('shared');
  await cluster.create(
    pods,
    podOf(namespace, 'import', { claim: 'data-db-0', spec: { nodeName: 'n' } }),
  );
  const history = { first: pending, stopped: [pending] };
  expect(await verdict(history, 'volume', namespace)).toContain('pod import uses it');
});
