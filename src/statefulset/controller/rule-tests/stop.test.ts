// An OrdinalSet is stopped and started again (OS-208 … OS-212).
import { beforeEach, describe, expect, it } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { HOOK_DONE, LEAVING_ANNOTATION } from '../../../core/api/ordinal/hook-marks.ts';
import {
  controllerRevisions,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
} from '../../../core/api/resources.ts';
import { recordedFailure } from '../../../core/workload/plan/revision-data.ts';
import { rolloutState } from '../../rollout/plan/rollout-state.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const ALL = ['web-0', 'web-1', 'web-2'];
const DELETE = { whenScaled: 'Delete', whenDeleted: 'Delete' };
const templateOf = (image: string, more = {}) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image, ...more }] },
});

describe('a stopped OrdinalSet', () => {
  let hooks: string[] = [];
  const runInPod = (pod: Pod, { command }: { command: readonly (string | undefined)[] }) => {
    hooks.push(`${command[0]} ${nameOf(pod)}`);
    return Promise.resolve({ exitCode: command[0] === 'fails' ? 1 : 0, output: '' });
  };
  const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates, runInPod));
  beforeEach(() => void (hooks = []));

  const edit = (fields: Partial<AnySetSpec>) =>
    kit.change((set) => void Object.assign(set.spec!, fields));
  const condition = (type: string) => findCondition(kit.set().status?.conditions, type);
  const images = () =>
    kit
      .podNames()
      .toSorted()
      .map((name) => kit.pod(name).spec?.containers[0]?.image);
  const owners = () =>
    kit.api
      .list(persistentVolumeClaims, namespace)
      .map(({ metadata }) => metadata.ownerReferences?.map(({ kind }) => kind).join() ?? '');
  const deletions = () =>
    kit.writes().flatMap((text) => /^DELETE pods\/(.*)/.exec(text)?.[1] ?? []);
  const holdPods = async () => {
    for (const name of ALL) await kit.patchPod(name, { metadata: { finalizers: ['a.b/slow'] } });
  };
  const running = async (spec: Partial<AnySetSpec> = {}) => {
    await kit.create({
      template: templateOf('v1'),
      volumeClaimTemplates: [claimTemplate('data')],
      persistentVolumeClaimRetentionPolicy: DELETE,
      ...spec,
    });
    await kit.ready(...ALL);
    kit.writes();
  };

  it.each(['Parallel', 'OrderedReady'])(
    'OS-208: stops all pods at once and the leader first, without a hook or the quorum, with the policy %s',
    async (podManagementPolicy) => {
      await running({
        podManagementPolicy,
        minAvailable: 'Majority',
        leader: { selector: { matchLabels: { role: 'primary' } } },
        hooks: { leave: { command: ['leave'] }, handOver: { command: ['hand-over'] } },
      });
      await kit.patchPod('web-1', { metadata: { labels: { role: 'primary' } } });
      await holdPods();
      await edit({ stopped: true });
      expect(deletions()).toEqual(['web-1', 'web-2', 'web-0']);
      expect(hooks).toEqual([]);
      expect(owners()).toEqual(['OrdinalSet', 'OrdinalSet', 'OrdinalSet']);
      expect(kit.api.list(podDisruptionBudgets, namespace)).toEqual([]);
    },
  );

  it.each([
    ['OrderedReady', ['web-2']],
    ['Parallel', ['web-2', 'web-1', 'web-0']],
  ])('OS-208: keeps the order of %s without a leader', async (podManagementPolicy, deleted) => {
    await running({ podManagementPolicy });
    await holdPods();
    await edit({ stopped: true });
    expect(deletions()).toEqual(deleted);
  });

  it('OS-211: is Ready once its pods are gone, and counts no available member', async () => {
    await running();
    kit.refuse(/^DELETE pods/, () => statusError('Forbidden', 'not now'));
    await edit({ stopped: true });
    expect(condition('Ready')).toMatchObject({ status: 'False', reason: 'Stopping' });
    expect(rolloutState(kit.set()).phase).toBe('Running');
    kit.refuse(/./, undefined);
    await kit.pass(5000);
    expect(condition('Ready')).toMatchObject({ status: 'True', reason: 'Stopped' });
    expect(condition('Reconciling')?.status).not.toBe('True');
    expect(kit.set().status).toMatchObject({ replicas: 0, availableReplicas: 0 });
    expect(rolloutState(kit.set()).phase).toBe('Complete');
  });

  it.each([
    ['in the same edit', true],
    ['later', false],
  ])('OS-209, OS-210: carries out changes made %s only after the start', async (_when, atOnce) => {
    await running({ revisionHistoryLimit: 0, hooks: { leave: { command: ['leave'] } } });
    if (!atOnce) await edit({ stopped: true });
    const overrides = [{ ordinals: [0], template: templateOf('v3') }];
    await edit({ stopped: true, replicas: 2, template: templateOf('v2'), overrides });
    await kit.restart();
    expect(owners()).toEqual(['OrdinalSet', 'OrdinalSet', 'OrdinalSet']);

    await edit({ stopped: false });
    expect(images()).toEqual(['v1', 'v1', 'v1']);
    await kit.ready('web-0', 'web-1');
    await kit.phase('web-2', 'Running');
    await kit.pass(60_000);
    expect([hooks, images()]).toEqual([[], ['v1', 'v1', 'v1']]);
    expect(condition('Ready')).toMatchObject({ status: 'False', reason: 'Starting' });

    await kit.ready('web-2');
    await kit.ready('web-1', 'web-0');
    expect([hooks, images()]).toEqual([['leave web-2'], ['v3', 'v2']]);
    expect(owners()).toEqual(['OrdinalSet', 'OrdinalSet', 'Pod']);
    expect(condition('Progressing')?.reason).toBe('Complete');
  });

  it('OS-210: gives each member of a paused rollout the revision that it had', async () => {
    await running();
    await edit({ template: templateOf('v2') });
    await edit({ paused: true });
    await edit({ stopped: true, template: templateOf('v3') });
    expect(kit.podNames()).toEqual([]);
    await edit({ stopped: false });
    await kit.ready(...ALL);
    expect(images()).toEqual(['v1', 'v1', 'v2']);
    expect(kit.set().status?.stop).toBeUndefined();
  });

  it.each([
    [40_000, ['the rollout was stuck at pod web-2: it did not become ready']],
    [0, []],
  ])('OS-331: after %i ms without a ready pod, marks its revision with %j', async (ms, marks) => {
    await running();
    await edit({ template: templateOf('v2') });
    await kit.phase('web-2', 'Running');
    kit.clock.advance(ms);
    await edit({ stopped: true });
    const revisions = kit.api.list(controllerRevisions, namespace);
    expect(revisions.flatMap((revision) => recordedFailure(revision) ?? [])).toEqual(marks);
  });

  it('OS-210: lets a correction reach a set that was unhealthy before the stop', async () => {
    await running();
    await kit.phase('web-2', 'Running');
    await edit({ stopped: true, template: templateOf('v2') });
    await edit({ stopped: false });
    await kit.ready('web-0', 'web-1');
    await kit.phase('web-2', 'Running');
    await kit.pass(40_000);
    expect(images()).toEqual(['v1', 'v1', 'v2']);
  });

  it('OS-210: also starts a member that had lost its pod, but not an offline one', async () => {
    await running();
    await edit({ ordinals: { offline: [1] } });
    await kit.phase('web-0', 'Running');
    await kit.client.resource(pods).delete({ namespace, name: 'web-2' });
    await edit({ stopped: true });
    await edit({ stopped: false });
    expect(kit.podNames()).toEqual(['web-0', 'web-2']);
  });

  it('OS-209: takes no member down for a waiting template that the API server refuses', async () => {
    await running();
    await edit({ stopped: true });
    await edit({ template: templateOf('refused') });
    kit.api.beforeRequest = ({ method, path, body }) => {
      if (method === 'POST' && path.includes('/pods') && JSON.stringify(body).includes('refused'))
        throw statusError('Forbidden', 'violates PodSecurity');
    };
    await edit({ stopped: false });
    await kit.ready(...ALL);
    expect(images()).toEqual(['v1', 'v1', 'v1']);
    expect(condition('Progressing')?.reason).toBe('UpdateRefused');
  });

  it('OS-208: stops and starts while it is stalled, and keeps reporting the stall', async () => {
    await running();
    await edit({ template: templateOf('v2', { imagePullPolicy: 'always' }) });
    await edit({ stopped: true });
    expect([kit.podNames(), condition('Stalled')?.reason]).toEqual([[], 'InvalidSpec']);
    await edit({ stopped: false });
    expect(images()).toEqual(['v1', 'v1', 'v1']);
  });

  it('OS-208: keeps the PVCs of a scale-down that it interrupts, which continues after the start', async () => {
    await running();
    kit.refuse(/^DELETE pods/, () => statusError('Forbidden', 'not now'));
    await edit({ replicas: 1 });
    expect(owners()).toEqual(['OrdinalSet', 'Pod', 'Pod']);
    await edit({ stopped: true });
    kit.refuse(/./, undefined);
    await kit.pass(10_000);
    expect([kit.podNames(), owners()]).toEqual([[], ['OrdinalSet', 'OrdinalSet', 'OrdinalSet']]);
    await edit({ stopped: false });
    await kit.ready(...ALL);
    expect([kit.podNames(), owners()]).toEqual([['web-0'], ['OrdinalSet', 'Pod', 'Pod']]);
  });

  it('OS-210: does not start a member that had left, and releases its PVC only after the start', async () => {
    await running({ hooks: { leave: { command: ['leave'] } } });
    kit.refuse(/^DELETE pods/, () => statusError('Forbidden', 'not now'));
    await edit({ replicas: 2 });
    expect(kit.pod('web-2').metadata.annotations?.[HOOK_DONE]).toBe('leave');
    await edit({ stopped: true });
    kit.refuse(/./, undefined);
    await kit.pass(10_000);
    await edit({ stopped: false });
    expect([kit.podNames(), owners()[2]]).toEqual([['web-0', 'web-1'], 'OrdinalSet']);
    await kit.ready('web-0', 'web-1');
    expect(owners()[2]).toBe('Pod');
  });

  it('OS-210: keeps the PVC of a member that had left, if no member leads after the start', async () => {
    const leader = { selector: { matchLabels: { role: 'primary' } } };
    await running({ leader, hooks: { leave: { command: ['leave'] } } });
    await kit.patchPod('web-0', { metadata: { labels: { role: 'primary' } } });
    kit.refuse(/^DELETE pods/, () => statusError('Forbidden', 'not now'));
    await edit({ replicas: 2 });
    expect(kit.pod('web-2').metadata.annotations?.[HOOK_DONE]).toBe('leave');
    await edit({ stopped: true });
    kit.refuse(/./, undefined);
    await kit.pass(10_000);
    await edit({ stopped: false });
    await kit.ready('web-0', 'web-1');
    await kit.pass(700_000);
    expect([kit.set().status?.stop, owners()[2]]).toEqual([undefined, 'OrdinalSet']);
  });

  it('OS-210: a member that had begun to leave continues after the start', async () => {
    await running({ hooks: { leave: { command: ['fails'] } } });
    await edit({ replicas: 2 });
    await edit({ stopped: true });
    await edit({ stopped: false });
    expect(kit.pod('web-2').metadata.annotations).toHaveProperty([LEAVING_ANNOTATION]);
  });

  it('OS-209: follows whenDeleted at once', async () => {
    await running();
    await edit({ stopped: true });
    await edit({ persistentVolumeClaimRetentionPolicy: { ...DELETE, whenDeleted: 'Retain' } });
    expect(owners()).toEqual(['', '', '']);
  });

  it('OS-210: a set that was created stopped starts like a new one', async () => {
    await kit.create({ stopped: true, template: templateOf('v1') });
    await edit({ template: templateOf('v2') });
    expect([kit.podNames(), condition('Ready')?.reason]).toEqual([[], 'Stopped']);
    await edit({ stopped: false });
    expect(images()).toEqual(['v2']);
  });

  it('OS-211: is not Stopped while the StatefulSet that it replaces still has a pod', async () => {
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'earlier' };
    await kit.createOrphan('web-0', { ownerReferences: [{ ...owner, controller: true }] });
    await kit.create({ stopped: true });
    expect(condition('Ready')?.status).not.toBe('True');
    await kit.patchPod('web-0', { metadata: { ownerReferences: null } });
    expect([kit.podNames(), condition('Ready')?.reason]).toEqual([[], 'Stopped']);
  });

  it('OS-212: is invalid together with clusters', () => {
    const { read, faultsOf } = ordinalSetKind(gates);
    const clusters = [{ context: 'a', ordinals: '0-2' }];
    const spec = {
      selector: { matchLabels: { app: 'web' } },
      template: templateOf('v1'),
      clusters,
    };
    const set = { apiVersion: 'v', kind: 'OrdinalSet', metadata: { name: 'web' }, spec };
    expect(faultsOf(read(set))).toEqual([]);
    expect(faultsOf(read({ ...set, spec: { ...spec, stopped: true } }))).toEqual([
      expect.stringMatching(/^spec.stopped: Forbidden/),
    ]);
  });
});
