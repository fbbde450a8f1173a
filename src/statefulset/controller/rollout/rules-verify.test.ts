// Updates that must prove themselves, by hooks.verify or by minReadySeconds, and foreign pods.
import { beforeEach, describe, expect, it } from 'vitest';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { controllerRevisions, pods } from '../../../core/api/resources.ts';
import { recordedFailure } from '../../../core/workload/plan/revision-data.ts';
import type { HookOutcome } from '../../../core/workload/run-hook.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
let calls: { pod: string; end: (outcome: HookOutcome) => void; fail: (error: Error) => void }[] =
  [];
const kit = useController(
  DEFAULT_OPTIONS,
  ordinalSetKind(
    gates,
    (pod) => new Promise((end, fail) => calls.push({ pod: nameOf(pod), end, fail })),
  ),
);
beforeEach(() => void (calls = []));

const undo = { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } } };
const images = () => kit.podNames().map((name) => kit.pod(name).spec?.containers[0]?.image);
const condition = (type: string) => findCondition(kit.set().status?.conditions, type);
const toImage = (image: string) => (set: AnySet) => {
  if (set.spec) set.spec.template.spec = { containers: [{ name: 'c', image }] };
};

/** Ends the one call that is running, which must be in that pod. */
async function answer(pod: string, exitCode: number) {
  expect(calls.map((call) => call.pod)).toEqual([pod]);
  calls.shift()?.end({ exitCode, output: 'the checksums differ' });
  await kit.converge();
}

describe('OS-328: hooks.verify', () => {
  async function start(spec: Partial<AnySetSpec> = {}) {
    await kit.create({ replicas: 2, hooks: { verify: { command: ['check'] } }, ...spec });
    await kit.ready('web-0', 'web-1');
  }

  it('runs in each updated member once it is ready, before the next one is replaced', async () => {
    await start();
    await kit.change(toImage('next'));
    expect(calls).toEqual([]);
    await kit.ready('web-1');
    expect(images()).toEqual(['nginx', 'next']);
    await answer('web-1', 0);
    await kit.ready('web-0');
    expect(condition('Ready')?.status).toBe('False');
    expect(kit.set().status?.currentRevision).not.toBe(kit.set().status?.updateRevision);
    await answer('web-0', 0);
    expect(condition('Progressing')?.reason).toBe('Complete');
    expect(kit.set().status?.unverifiedMembers).toBeUndefined();
  });

  it('does not run in a member that restarts or is added outside an update', async () => {
    await start();
    await kit.phase('web-1', 'Failed');
    await kit.change(({ spec }) => {
      if (spec) spec.replicas = 3;
    });
    await kit.ready('web-1', 'web-2');
    expect([calls, condition('Ready')?.status]).toEqual([[], 'True']);
  });

  it('stops the rollout when it fails, until it succeeds or the template is corrected', async () => {
    await start();
    await kit.change(toImage('bad'));
    await kit.ready('web-1');
    await answer('web-1', 3);
    expect(condition('Stalled')).toMatchObject({
      status: 'True',
      reason: 'VerifyFailed',
      message: 'hooks.verify failed in web-1: exit code 3: the checksums differ',
    });
    expect(images()).toEqual(['nginx', 'bad']);
    await kit.change(toImage('good'));
    calls = [];
    await kit.ready('web-1');
    await answer('web-1', 1);
    await kit.pass(11_000);
    await answer('web-1', 0);
    expect(images()).toEqual(['good', 'good']);
  });

  it('undoes the update when it fails, also in the last member', async () => {
    await start(undo);
    await kit.change(toImage('bad'));
    await kit.ready('web-1');
    await answer('web-1', 0);
    await kit.ready('web-0');
    await answer('web-0', 1);
    await kit.ready('web-1', 'web-0');
    expect(images()).toEqual(['nginx', 'nginx']);
    expect(condition('Progressing')).toMatchObject({
      reason: 'UpdateUndone',
      message: expect.stringContaining('hooks.verify failed in web-0'),
    });
  });

  it('is retried, and does not undo the update, if its connection breaks', async () => {
    await start(undo);
    await kit.change(toImage('next'));
    await kit.ready('web-1');
    calls.shift()?.fail(new Error('the connection ended'));
    await kit.pass(11_000);
    await answer('web-1', 0);
    expect(images()).toEqual(['next', 'next']);
  });

  it('checks a member whose override has changed, also after a restart', async () => {
    await start();
    const template = { spec: { containers: [{ name: 'c', image: 'canary' }] } };
    await kit.change(({ spec }) => {
      if (spec) spec.overrides = [{ ordinals: [0], template }];
    });
    await kit.restart(() => kit.ready('web-0'));
    expect(condition('Ready')?.status).toBe('False');
    await answer('web-0', 0);
    expect(condition('Ready')?.status).toBe('True');
  });
});

describe('OS-330: the message of Progressing', () => {
  const message = () => condition('Progressing')?.message;

  async function update(spec: Partial<AnySetSpec> = {}) {
    await kit.create({ replicas: 2, ...spec });
    await kit.ready('web-0', 'web-1');
    await kit.change(toImage('next'));
    await kit.pass(2000);
  }

  async function reportWaiting(reason: string) {
    const container = { name: 'c', image: 'next', imageID: '', ready: false, restartCount: 0 };
    const containerStatuses = [{ ...container, state: { waiting: { reason } } }];
    const status = { phase: 'Pending', containerStatuses };
    await kit.client.resource(pods).updateStatus({ ...kit.pod('web-1'), status });
    await kit.pass(2000);
  }

  it('names the pod that the update waits for, and why', async () => {
    await update({ hooks: { verify: { command: ['check'] } } });
    expect(message()).toBe('waiting for pod web-1 to become ready');
    await kit.ready('web-1');
    expect(message()).toBe('waiting for hooks.verify to succeed in pod web-1');
    await answer('web-1', 0);
    await kit.pass(2000);
    expect(message()).toBe('waiting for pod web-0 to become ready');
    await kit.ready('web-0');
    await answer('web-0', 0);
    expect(message()).toBeUndefined();
  });

  it('causes a write only when the update is stuck, and not again for the same cause', async () => {
    await update({ progressDeadlineSeconds: 20 });
    kit.writes();
    await reportWaiting('ErrImagePull');
    expect(kit.writes()).toEqual([]);
    await kit.pass(8000);
    const awaited = 'pod web-1 to become ready (the image of container c cannot be pulled)';
    expect(message()).toBe(`waiting for ${awaited}`);
    await reportWaiting('ImagePullBackOff');
    expect(kit.writes()).toEqual(['PUT ordinalsets/web/status']);
    await kit.pass(8000);
    expect(condition('Stalled')?.message).toContain(`no progress for 20 s: waiting for ${awaited}`);
  });
});

describe('OS-331: the record of a failed rollout', () => {
  const failures = () =>
    kit.api
      .list(controllerRevisions, namespace)
      .flatMap((revision) => recordedFailure(revision) ?? []);

  it('stays on the revision until a rollout of that revision completes', async () => {
    await kit.create({ replicas: 1, hooks: { verify: { command: ['check'] } }, ...undo });
    await kit.ready('web-0');
    const rollOut = async (image: string, exitCode: number) => {
      await kit.change(toImage(image));
      calls = [];
      await kit.ready('web-0');
      await answer('web-0', exitCode);
      await kit.ready('web-0');
    };
    await rollOut('flaky', 1);
    await rollOut('good', 0);
    expect(failures()).toEqual([expect.stringContaining('hooks.verify failed in web-0')]);
    await rollOut('flaky', 0);
    expect(failures()).toEqual([]);
  });

  it('is not written when a scale-up without an update exceeds the progress deadline', async () => {
    await kit.create({ replicas: 2, progressDeadlineSeconds: 3 });
    await kit.ready('web-0');
    await kit.pass(5000);
    expect([condition('Stalled')?.status, failures()]).toEqual(['True', []]);
  });
});

describe('OS-305: with minReadySeconds', () => {
  async function update(spec: Partial<AnySetSpec>) {
    await kit.create({ replicas: 1, minReadySeconds: 4, ...undo, ...spec });
    await kit.ready('web-0');
    await kit.pass(5000);
    await kit.change(toImage('next'));
    await kit.ready('web-0');
  }

  it('an update is undone if its last member is ready only briefly', async () => {
    await update({ progressDeadlineSeconds: 8 });
    await kit.phase('web-0', 'Running');
    await kit.pass(9000);
    expect([images(), condition('Progressing')?.reason]).toEqual([['nginx'], 'UpdateUndone']);
  });

  it('a member that becomes ready before the progress deadline may use all of minReadySeconds', async () => {
    await update({ progressDeadlineSeconds: 2 });
    await kit.pass(5000);
    expect([images(), condition('Progressing')?.reason]).toEqual([['next'], 'Complete']);
  });
});

describe('OS-327: a pod that the set has only adopted', () => {
  const hooks = { join: { command: ['join'] }, leave: { command: ['leave'] } };

  async function adopt(metadata: (revision: string) => object) {
    await kit.create({ replicas: 0, hooks });
    const revision = kit.set().status?.updateRevision ?? '';
    await kit.restart(async () => {
      await kit.createOrphan('web-0', { namespace, ...metadata(revision) });
      await kit.ready('web-0');
    });
  }
  const labelsOf = (revision: string) => ({ app: 'web', 'controller-revision-hash': revision });

  it.each<[string, (revision: string) => object]>([
    ['it has no revision', () => ({})],
    ['no set created it', (revision) => ({ labels: labelsOf(revision) })],
    ['the set lacks its revision', () => ({ generateName: 'web-', labels: labelsOf('web-other') })],
  ])('runs no hook, and is not deleted while a hook is due, when %s', async (_, metadata) => {
    await adopt(metadata);
    expect([calls, kit.podNames()]).toEqual([[], ['web-0']]);
    expect(kit.pod('web-0').metadata.annotations).toBeUndefined();
    expect(kit.controller.waits(`${namespace}/web`).map(({ gate }) => gate)).toEqual([
      'HookRefused',
    ]);
    expect((await kit.eventTexts()).at(-1)).toMatch(/^HookRefused: leave in Pod web-0/);
  });

  it('gets its hooks when the StatefulSet of that name created it', async () => {
    await adopt((revision) => ({ generateName: 'web-', labels: labelsOf(revision) }));
    await answer('web-0', 0);
    expect(kit.podNames()).toEqual([]);
  });
});
