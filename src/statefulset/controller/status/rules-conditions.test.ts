// The conditions that summarize a set, on a fake API under simulated time.
import { describe, expect, it } from 'vitest';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { type TestController, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const newImage = ({ spec }: AnySet) => {
  if (spec) spec.template.spec = { containers: [{ name: 'c', image: 'next' }] };
};
const refusal = () => statusError('Forbidden', 'the policy refuses it');

/** The conditions after `Progressing` that are true, as `Type:Reason`. */
const summaryOf = (kit: TestController) =>
  (kit.set().status?.conditions ?? [])
    .filter(({ type, status }) => type !== 'Progressing' && status === 'True')
    .map(({ type, reason }) => `${type}:${reason}`);

describe('an OrdinalSet', () => {
  const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates));
  const summary = () => summaryOf(kit);

  it('OS-104: is ready only while all members are up to date and available', async () => {
    await kit.create({ replicas: 2 });
    const types = kit.set().status?.conditions?.map(({ type }) => type);
    expect(types).toEqual(['Progressing', 'Ready', 'Reconciling', 'Stalled']);
    expect(summary()).toEqual(['Reconciling:Updating']);
    await kit.ready('web-0', 'web-1');
    expect(summary()).toEqual(['Ready:Ready']);
    await kit.phase('web-1', 'Running');
    expect(summary()).toEqual(['Reconciling:MembersUnavailable']);
    await kit.ready('web-1');
    await kit.change(newImage);
    await kit.ready('web-1');
    expect(summary()).toEqual(['Reconciling:Updating']);
    await kit.ready('web-0');
    expect(summary()).toEqual(['Ready:Ready']);
  });

  it('OS-104: is ready when the update has reached its partition', async () => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 1 } };
    await kit.create({ replicas: 2, updateStrategy });
    await kit.ready('web-0', 'web-1');
    await kit.change(newImage);
    await kit.ready('web-1');
    expect(summary()).toEqual(['Ready:Ready']);
  });

  it('OS-104: is stalled by a missed deadline and by an invalid spec', async () => {
    await kit.create({ replicas: 1, progressDeadlineSeconds: 2 });
    await kit.pass(3000);
    expect(summary()).toEqual(['Stalled:ProgressDeadlineExceeded']);
    await kit.change(({ spec }) => {
      if (spec) spec.ordinals = { offline: ['x'] };
    });
    expect(summary()).toEqual(['Stalled:InvalidSpec']);
  });

  it('OS-105: shows a sync that keeps failing before it has a plan, until one succeeds', async () => {
    await kit.create({ replicas: 1 });
    await kit.ready('web-0');
    kit.refuse(/^POST controllerrevisions/, refusal);
    await kit.change(newImage);
    expect(summary()).toEqual(['Ready:Ready']);
    await kit.pass(3000);
    expect(summary()).toEqual(['Reconciling:SyncFailed', 'SyncFailed:SyncFailed']);
    expect(kit.set().status?.conditions?.[0]).toMatchObject({
      status: 'False',
      reason: 'SyncFailed',
    });
    expect(await kit.eventTexts()).toContain('SyncFailed: the policy refuses it');
    kit.refuse(/./, undefined);
    await kit.pass(11_000);
    expect(summary()).toEqual(['Reconciling:Updating']);
  });

  it('OS-105: retries a failing sync within 30 seconds, however long it has been failing', async () => {
    kit.refuse(/^POST pods/, refusal);
    await kit.create({ replicas: 1 });
    await kit.pass(400_000);
    kit.refuse(/./, undefined);
    await kit.pass(31_000);
    expect(summary()).not.toContain('SyncFailed:SyncFailed');
  });

  it('OS-105: shows actions that keep failing, while the deadline of the update runs on', async () => {
    kit.refuse(/^POST pods/, refusal);
    await kit.create({ replicas: 1, progressDeadlineSeconds: 8 });
    await kit.pass(3000);
    expect(summary()).toEqual(['Reconciling:SyncFailed', 'SyncFailed:SyncFailed']);
    await kit.pass(20_000);
    expect(summary()).toEqual(['Stalled:ProgressDeadlineExceeded', 'SyncFailed:SyncFailed']);
  });
});

describe('a StatefulSet', () => {
  const kit = useController();

  it('OS-105: shows a sync that keeps failing before it has a plan', async () => {
    kit.refuse(/^POST controllerrevisions/, refusal);
    await kit.create({ replicas: 1 });
    await kit.pass(3000);
    const failed = () => findCondition(kit.set().status?.conditions, 'SyncFailed');
    expect(failed()?.message).toBe('the policy refuses it');
    kit.refuse(/./, undefined);
    await kit.pass(11_000);
    expect(failed()).toBeUndefined();
  });
});
