// The controller with caches that select pods and revisions by a label.
import { expect, test } from 'vitest';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../core/api/meta/object.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { POD_NAME_LABEL } from '../../core/api/ordinal/pod-identity.ts';
import { controllerRevisions, pods } from '../../core/api/resources.ts';
import { REVISION_HASH_LABEL, INFORMER_SELECTIONS_BY_SCOPE } from './cache-scope.ts';
import { DEFAULT_OPTIONS } from './plan/testing/set-builder.ts';
import { ordinalSetKind } from './set-kind.ts';
import { namespace, useController } from './testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const kit = useController({ ...DEFAULT_OPTIONS, cacheScope: 'ordinalsets' }, ordinalSetKind(gates));

const without = (label: string) =>
  ({ type: 'merge', body: { metadata: { labels: { [label]: null } } } }) as const;
const unlabel = (name: string) =>
  kit.client.resource(pods).patch({ namespace, name }, without(POD_NAME_LABEL));
const labelOf = (name: string) => kit.pod(name).metadata.labels?.[POD_NAME_LABEL];

async function startThree() {
  await kit.create({ replicas: 3, podManagementPolicy: 'Parallel' });
  await kit.ready('web-0', 'web-1', 'web-2');
  kit.writes();
}

test('a healthy set causes no read of pods or revisions without a selector', async () => {
  await startThree();
  await kit.restart();
  const reads = kit.api.requests.filter(
    ({ method, path }) => method === 'GET' && /\/(pods|controllerrevisions)/.test(path),
  );
  const selectors = new Set(reads.map(({ query }) => query?.['labelSelector']));
  expect(selectors).toEqual(new Set([POD_NAME_LABEL, REVISION_HASH_LABEL]));
});

test('a member that loses its label gets it back, and never counts as missing', async () => {
  await startThree();
  await unlabel('web-1');
  await kit.pass(2000);
  expect(labelOf('web-1')).toBe('web-1');
  expect(kit.writes()).toEqual(['PATCH pods/web-1', 'PATCH pods/web-1']);
});

test('a member that lost its label while no controller ran is still removed by a scale-down', async () => {
  await startThree();
  await kit.restart(async () => {
    await unlabel('web-2');
    const body = { spec: { replicas: 2 } };
    await kit.client
      .resource(ordinalSets)
      .patch({ namespace, name: 'web' }, { type: 'merge', body });
  });
  await kit.pass(2000);
  const running = kit.api.list(pods, namespace).filter((pod) => !isTerminating(pod));
  expect(running.map(nameOf)).toEqual(['web-0', 'web-1']);
});

test('an orphan without the label is adopted if it has the name of a member and matches the selector', async () => {
  await kit.createOrphan('web-0');
  await kit.createOrphan('web-1', { labels: { app: 'other' } });
  const uid = uidOf(kit.pod('web-0'));
  const updateStrategy = { type: 'OnDelete' };
  await kit.create({ replicas: 2, podManagementPolicy: 'Parallel', updateStrategy });
  await kit.pass(2000);
  expect([uidOf(kit.pod('web-0')), controllerOf(kit.pod('web-0'))?.name]).toEqual([uid, 'web']);
  expect(kit.pod('web-1').metadata.labels).toEqual({ app: 'other' });
});

test.each(['runs', 'is down'])(
  'a revision that loses its label while the controller %s gets it back',
  async (state) => {
    await startThree();
    const [revision] = kit.api.list(controllerRevisions, namespace);
    const place = { namespace, name: nameOf(revision!) };
    const change = () =>
      kit.client.resource(controllerRevisions).patch(place, without(REVISION_HASH_LABEL));
    await (state === 'runs' ? change() : kit.restart(change));
    await kit.patchPod('web-0', { metadata: { annotations: { cause: 'a sync' } } });
    const labels = kit.api.get(controllerRevisions, place)?.metadata.labels;
    expect(labels).toEqual(revision?.metadata.labels);
  },
);

test("the caches keep no managedFields, and only the name and owner of a StatefulSet's pod", async () => {
  await startThree();
  const own = kit.pod('web-0');
  const { trim } = INFORMER_SELECTIONS_BY_SCOPE.ordinalsets.pods;
  const metadata = { ...own.metadata, managedFields: [{ manager: 'kubelet' }] };
  expect(trim?.({ ...own, metadata })).toEqual(own);
  const ownerReferences = [{ ...controllerOf(own)!, kind: 'StatefulSet' }];
  const { name, uid, resourceVersion } = metadata;
  expect(trim?.({ ...own, metadata: { ...metadata, ownerReferences } })).toEqual({
    metadata: { name, namespace, uid, resourceVersion, ownerReferences },
  });
});
