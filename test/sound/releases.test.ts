// Each refusal of the move of a release stops its unsound twin before anything changes, and lets
// the nearest sound release begin.
import { expect, test } from 'vitest';
import { nameOf, uidOf } from '../../src/core/api/meta/object.ts';
import { originMark } from '../../src/core/api/ordinal/data-origin.ts';
import {
  COPY_OF_ANNOTATION,
  moveRecordOf,
  type MoveRecord,
} from '../../src/core/api/ordinal/move-record.ts';
import type { OrdinalError } from '../../src/core/base/errors.ts';
import { beginRelease } from '../../src/tools/move/begin-release.ts';
import { beginMove } from '../../src/tools/move/begin.ts';
import { previewRelease } from '../../src/tools/move/preview.ts';
import { endsWithSets, isNotBegun, readReleaseState } from '../../src/tools/move/release-state.ts';
import {
  claim,
  manifest,
  namespace,
  podSpec,
  rendered,
  SHOP,
  twoClusters,
  workload,
  type Release,
} from './releases.ts';

type Clusters = Awaited<ReturnType<typeof twoClusters>>;

const begin = async ({ request, options }: Clusters) =>
  await beginRelease(request, (await readReleaseState(request)).filter(isNotBegun), options);

async function recordIn(
  { from }: Clusters,
  kind = 'ConfigMap',
  name = 'ordinal-move.release.shop',
) {
  return moveRecordOf((await from.apiOf(kind).get({ namespace, name })) as never) as MoveRecord;
}

const namesIn = async ({ to }: Clusters, kind: string) =>
  (await to.apiOf(kind).list({})).items.map(nameOf);

const set = rendered(
  workload('StatefulSet', 'db', undefined, {
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  }),
);
const stateless = {
  claim: undefined,
  tidy: undefined,
  web: rendered(workload('Deployment', 'web')),
  set,
};
const pod = (phase: string, metadata = {}) =>
  manifest('Pod', 'debug', { metadata, spec: podSpec('files'), status: { phase } });
const volume = (name: string, path: string) =>
  manifest('PersistentVolume', name, { spec: { nfs: { server: 'nas', path } } });
const flux = (suspend: boolean) => {
  const labels = {
    'kustomize.toolkit.fluxcd.io/name': 'apps',
    'kustomize.toolkit.fluxcd.io/namespace': namespace,
  };
  const web = { ...SHOP.web, metadata: { ...SHOP.web.metadata, labels } };
  return { source: { web, flux: manifest('Kustomization', 'apps', { spec: { suspend } }) } };
};
const role = rendered(manifest('ClusterRole', 'reader'));
const cluster = rendered(manifest('Cluster', 'pg'));
const ofCluster = {
  ownerReferences: [
    { apiVersion: cluster.apiVersion, kind: 'Cluster', name: 'pg', uid: 'u', controller: true },
  ],
};

const TWINS: Record<string, [unsound: Release, refusal: RegExp, sound: Release]> = {
  'a PVC without --at-once': [
    { isAtOnce: undefined },
    /has a PVC \(files\).*add --at-once/s,
    { isAtOnce: undefined, source: stateless },
  ],
  'the PVC of a former member without --at-once': [
    { isAtOnce: undefined, source: { ...stateless, old: claim('data-db-1', 'pv-old') } },
    /has a PVC \(data-db-1\)/,
    { isAtOnce: undefined, source: { ...stateless, old: claim('data-db-1', undefined) } },
  ],
  'a CronJob on the PVC of the only set without --at-once': [
    {
      isAtOnce: undefined,
      source: { ...stateless, tidy: rendered(workload('CronJob', 'tidy', 'data-db-0')) },
    },
    /has a PVC \(data-db-0\)/,
    { source: { ...stateless, tidy: rendered(workload('CronJob', 'tidy', 'data-db-0')) } },
  ],
  'a DaemonSet on the PVC': [
    { source: { agent: rendered(workload('DaemonSet', 'agent', 'files')) } },
    /daemonset\/agent uses the PVC files.*kubectl delete daemonset\/agent/s,
    { source: { agent: rendered(workload('DaemonSet', 'agent')) } },
  ],
  'a bare pod on the PVC': [
    { source: { pod: pod('Running') } },
    /pod\/debug uses the PVC files/,
    { source: { pod: pod('Succeeded') } },
  ],
  'a Deployment outside the release on the PVC': [
    { source: { other: workload('Deployment', 'other', 'files') } },
    /kubectl scale deployment\/other -n default --replicas=0 --context a/,
    { source: { other: workload('Deployment', 'other', 'files', { replicas: 0 }) } },
  ],
  'a CronJob on the PVC at the target': [
    { target: [workload('CronJob', 'other', 'files')] },
    /in b, cronjob\/other uses the PVC files/,
    { target: [workload('CronJob', 'other', 'files', { suspend: true })] },
  ],
  "an operator's data": [
    { source: { cluster, data: claim('pg-1', 'pv-pg', { metadata: ofCluster }) } },
    /has the Cluster pg, whose operator keeps data/,
    { source: { cluster } },
  ],
  'a kind that the target does not serve': [
    { source: { cluster }, targetKinds: [] },
    /b does not serve Cluster/,
    { targetKinds: [] },
  ],
  'an active Flux': [
    flux(false),
    /Flux Kustomization default\/apps in a would undo.*kubectl patch/s,
    flux(true),
  ],
  'a ClusterRole that the target lacks': [
    { source: { role } },
    /ClusterRole reader.*kubectl get clusterrole.rbac.authorization.k8s.io\/reader -o json --context a \|.*kubectl apply --server-side/s,
    { source: { role }, target: [role] },
  ],
  'a PVC of that name with other storage': [
    {
      source: { volume: volume('pv-a', '/a') },
      target: [claim('files', 'pv-b'), volume('pv-b', '/b')],
    },
    /ordinal reassign pvc\/files --to files-other -n default --context b/,
    {
      source: { volume: volume('pv-a', '/a') },
      target: [claim('files', 'pv-b'), volume('pv-b', '/a/')],
    },
  ],
  'a Deployment that runs at the target': [
    { target: [workload('Deployment', 'web')] },
    /b already runs deployment\/web/,
    { target: [workload('Deployment', 'web', undefined, { replicas: 0 })] },
  ],
  'a paused Deployment': [
    { source: { web: rendered(workload('Deployment', 'web', 'files', { paused: true })) } },
    /kubectl rollout resume deployment\/web/,
    { source: { web: rendered(workload('Deployment', 'web', 'files', { paused: false })) } },
  ],
};

async function expectRefusal(clusters: Clusters, refusal: RegExp) {
  const { from, to, request, options } = clusters;
  for (const { writes } of [from, to]) writes.length = 0;
  for (const attempt of [
    () => begin(clusters),
    () => previewRelease(request, options, options.operationsOf),
  ]) {
    const error = (await attempt().then(
      () => ({ message: 'passes' }),
      (thrown: unknown) => thrown,
    )) as OrdinalError;
    expect(`${error.message}; ${error.action}`).toMatch(refusal);
  }
  expect([...from.writes, ...to.writes]).toEqual([]);
}

test.for(Object.entries(TWINS))(
  '%s refuses the move of a release',
  async ([, [unsound, refusal, sound]]) => {
    await expectRefusal(await twoClusters(unsound), refusal);
    expect(await begin(await twoClusters(sound))).toBe(true);
  },
);

test('a PVC that a move has left is overwritten only with the data that came from it', async () => {
  const left = claim('files', 'pv-b', {
    metadata: { annotations: { [COPY_OF_ANNOTATION]: 'earlier' } },
  });
  const clusters = await twoClusters();
  const { from, to } = clusters;
  const annotations = originMark((await to.add(left)) as never, 'pv-a');
  await expectRefusal(clusters, /ordinal reassign pvc\/files/);
  const name = { namespace, name: 'files' };
  await from.apiOf(left.kind).patch(name, { type: 'merge', body: { metadata: { annotations } } });
  await begin(clusters);
  const carrier = await from
    .apiOf('ConfigMap')
    .get({ namespace, name: 'ordinal-move.release.shop' });
  expect((await to.apiOf(left.kind).get(name)).metadata.annotations).toEqual({
    [COPY_OF_ANNOTATION]: uidOf(carrier),
  });
});

test('a PVC with the same NFS path at the target is never copied', async () => {
  const clusters = await twoClusters({
    source: { volume: volume('pv-a', '/a') },
    target: [volume('pv-a', '/a')],
  });
  await begin(clusters);
  expect(await recordIn(clusters)).toMatchObject({
    shared: [],
    group: { sharedStorage: ['files'] },
  });
  const created = await clusters.to
    .apiOf('PersistentVolumeClaim')
    .get({ namespace, name: 'files' });
  expect(created).toMatchObject({ spec: { volumeName: 'pv-a' } });
  expect(created.metadata.annotations).not.toHaveProperty([COPY_OF_ANNOTATION]);
});

test('the Secrets and all PVCs come first, and an Ingress, an autoscaler or a Job does not', async () => {
  const more = {
    spare: rendered(claim('spare', undefined)),
    scaler: rendered(
      manifest('HorizontalPodAutoscaler', 'web', {
        spec: { scaleTargetRef: { kind: 'Deployment', name: 'web' } },
      }),
    ),
    job: rendered(workload('Job', 'migrate')),
  };
  const clusters = await twoClusters({ source: more });
  await begin(clusters);
  expect(await namesIn(clusters, 'Secret')).toEqual(['admin', 'sh.helm.release.v1.shop.v1']);
  expect(await namesIn(clusters, 'PersistentVolumeClaim')).toEqual(['files', 'spare']);
  for (const kind of ['Ingress', 'HorizontalPodAutoscaler', 'Job'])
    expect(await namesIn(clusters, kind)).toEqual([]);
  expect(clusters.warnings).toEqual(['a move runs no Job, so these stay behind: migrate']);
});

test('a PVC that gets another StorageClass names the value to change', async () => {
  const source = { claim: rendered(claim('files', 'pv-a', { spec: { storageClassName: 'gp3' } })) };
  const clusters = await twoClusters({ source, values: { persistence: { storageClass: 'gp3' } } });
  await begin(clusters);
  expect(clusters.warnings.join()).toMatch(
    /the chart has "gp3"; change the value persistence.storageClass/,
  );
});

test('the only set moves first, one member at a time, and its record names what follows', async () => {
  const clusters = await twoClusters({ isAtOnce: undefined, source: stateless });
  await begin(clusters);
  expect(await recordIn(clusters, 'StatefulSet', 'db')).toMatchObject({
    isAtOnce: false,
    followedBy: 'shop',
  });
  expect(endsWithSets(await readReleaseState(clusters.request))).toBe(false);
});

test('a move that an earlier version has begun ends with its sets', async () => {
  const clusters = await twoClusters({ source: { set } });
  const { request, options, from } = clusters;
  const name = { kind: 'StatefulSet', namespace, name: 'db' };
  const live = await from.apiOf(name.kind).get(name);
  await beginMove({ ...request, name }, live as never, {
    ...options,
    operations: options.operationsOf(),
  });
  const { previews } = await previewRelease(request, options, options.operationsOf);
  expect(previews.map(({ side }) => nameOf(side.set))).toEqual(['db']);
});
