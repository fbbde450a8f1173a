// Proofs of what the controller does for OrdinalSets, on a fake API under simulated time.
import { expect, it } from 'vitest';
import { podDisruptionBudgets, statefulSets } from '../../../core/api/resources.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { buildSet, DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates));
const progress = () => kit.set().status?.conditions?.find(({ type }) => type === 'Progressing');
const containersOf = (image: string) => ({ containers: [{ name: 'c', image }] });

it('OS-102: pods and revisions are owned by their OrdinalSet', async () => {
  await kit.create({ replicas: 1 });
  expect(kit.pod('web-0').metadata.ownerReferences).toMatchObject([
    { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', name: 'web', controller: true },
  ]);
  expect(await kit.eventTexts()).toEqual([
    'SuccessfulCreate: Create Pod web-0 in OrdinalSet web successful',
  ]);
});

it('OS-103: a new selector replaces the members one by one, and orphans no pod', async () => {
  await kit.create({ replicas: 2, minAvailable: 1 });
  await kit.ready('web-0', 'web-1');
  const old = kit.set().status?.currentRevision;
  const budget = () => kit.api.get(podDisruptionBudgets, { namespace, name: 'web' });
  const labels = { app: 'new' };
  const selector = { matchLabels: labels };
  await kit.change(({ spec }) => {
    if (spec)
      Object.assign(spec, { selector, template: { ...spec.template, metadata: { labels } } });
  });
  expect(kit.set().status).toMatchObject({ replicas: 2, readyReplicas: 2, updatedReplicas: 0 });
  expect(kit.set().status?.currentRevision).toBe(old);
  // It must know all members, or none could be evicted.
  const [named] = budget()?.spec?.selector?.matchExpressions ?? [];
  expect(named?.values).toEqual(['web-0', 'web-1']);
});

it('OS-101: a set with an invalid spec reports why, and keeps its pods', async () => {
  await kit.create({ replicas: 1 });
  await kit.ready('web-0');
  await kit.change(({ spec }) => {
    if (spec) Object.assign(spec, { ordinals: { offline: ['x'] }, replicas: 2 });
  });
  expect(progress()).toMatchObject({ status: 'False', reason: 'InvalidSpec' });
  expect(progress()?.message).toContain('spec.ordinals.offline[0]: Invalid value: "x"');
  expect(kit.podNames()).toEqual(['web-0']);
  expect((await kit.eventTexts()).at(-1)).toContain('InvalidSpec: spec.ordinals.offline[0]');
  await kit.change(({ spec }) => {
    if (spec) delete spec.ordinals;
  });
  expect(kit.podNames()).toEqual(['web-0', 'web-1']);
});

it('OS-101: a set with a malformed pod template reports InvalidSpec, and keeps its pods', async () => {
  await kit.create({ replicas: 1 });
  await kit.ready('web-0');
  await kit.change(
    ({ spec }) => void Object.assign(spec?.template.spec ?? {}, { containers: 'x' }),
  );
  expect(progress()).toMatchObject({ status: 'False', reason: 'InvalidSpec' });
  expect(progress()?.message).toContain('spec.template.spec.containers');
  expect(kit.podNames()).toEqual(['web-0']);
});

it('OS-409: a set whose PVC names collide with those of an older set is refused until that set is gone', async () => {
  const ofSet = (name: string, template: string) => ({
    ...buildSet({ volumeClaimTemplates: [claimTemplate(template)] }),
    metadata: { namespace, name },
  });
  const sets = kit.client.resource(statefulSets);
  await sets.create(ofSet('b-web', 'a'));
  await sets.create(ofSet('c-web', 'other'));
  await kit.pass(2000);
  await kit.create({ volumeClaimTemplates: [claimTemplate('a-b'), claimTemplate('a-c')] });
  expect(progress()).toMatchObject({ status: 'False', reason: 'InvalidSpec' });
  expect(progress()?.message).toBe(
    'spec.volumeClaimTemplates: the StatefulSet b-web has PVCs with the same names (a-b-web-0): ' +
      'rename the template a-b',
  );
  expect(kit.podNames()).toEqual([]);
  await sets.delete({ namespace, name: 'b-web' });
  await kit.pass(30_000);
  expect(kit.podNames()).toEqual(['web-0']);
  // The one that was there first continues.
  await sets.create(ofSet('b-web', 'a'));
  await kit.ready('web-0');
  expect(kit.podNames()).toEqual(['web-0', 'web-1']);
});

it('OS-302: a pod that is replaced has the new revision, however the strategy is written', async () => {
  await kit.create({ replicas: 2, updateStrategy: { type: 'RollingUpdate' } });
  await kit.ready('web-0', 'web-1');
  await kit.change(({ spec }) => {
    if (spec) spec.template.spec = containersOf('next');
  });
  await kit.ready('web-1');
  await kit.phase('web-0', 'Pending');
  expect(kit.pod('web-0').spec?.containers[0]?.image).toBe('next');
});

it('OS-305: an update that fails is undone, until the template changes again', async () => {
  await kit.create({
    replicas: 2,
    progressDeadlineSeconds: 5,
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } },
  });
  await kit.ready('web-0', 'web-1');
  const good = kit.set().status?.currentRevision;
  const imageOf = (name: string) => kit.pod(name).spec?.containers[0]?.image;
  await kit.change(({ spec }) => {
    if (spec) spec.template.spec = containersOf('broken');
  });
  expect(imageOf('web-1')).toBe('broken');
  const broken = kit.set().status?.updateRevision;
  await kit.pass(6000);
  expect(kit.set().status?.failedRevision).toBe(broken);
  expect(imageOf('web-1')).toBe('nginx');
  await kit.ready('web-1');
  expect(kit.set().status).toMatchObject({ currentRevision: good, updatedReplicas: 2 });
  expect(progress()).toMatchObject({ status: 'False', reason: 'UpdateUndone' });
  expect(await kit.eventTexts()).toContainEqual(
    expect.stringMatching(/^ProgressDeadlineExceeded: the update to web-\w+ has made no progress/),
  );
  await kit.change(({ spec }) => {
    if (spec) spec.template.spec = containersOf('fixed');
  });
  expect(imageOf('web-1')).toBe('fixed');
  expect(kit.set().status?.failedRevision).toBeUndefined();
});
