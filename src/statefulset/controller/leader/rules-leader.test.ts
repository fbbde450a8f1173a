// What the controller does for the leader of an OrdinalSet: across restarts, and for a drain.
import { beforeEach, describe, expect, it } from 'vitest';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import {
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
} from '../../../core/api/resources.ts';
import type { HookOutcome } from '../../../core/workload/run-hook.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
let calls: { pod: string; end: (outcome: HookOutcome) => void }[] = [];
const kit = useController(
  DEFAULT_OPTIONS,
  ordinalSetKind(gates, (pod) => new Promise((end) => calls.push({ pod: nameOf(pod), end }))),
);
beforeEach(() => void (calls = []));

const leader = { selector: { matchLabels: { role: 'primary' } } };
const hooks = { handOver: { command: ['hand-over'] } };
const label = (name: string, role: string | null) =>
  kit.patchPod(name, { metadata: { labels: { role } } });
const scaleTo = (replicas: number) => (set: AnySet) => {
  if (set.spec) set.spec.replicas = replicas;
};

it('OS-338: a set is not ready once it has had two leaders for ten seconds', async () => {
  const ready = () => kit.set().status?.conditions?.find(({ type }) => type === 'Ready')?.reason;
  await kit.create({ leader, podManagementPolicy: 'Parallel' });
  await kit.ready('web-0', 'web-1', 'web-2');
  await label('web-0', 'primary');
  await label('web-2', 'primary');
  await kit.pass(8000);
  expect(ready()).toBe('Ready');
  await kit.pass(3000);
  expect(ready()).toBe('SeveralLeaders');
  await label('web-0', null);
  expect(ready()).toBe('Ready');
});

it('OS-339: ready members without a leader get a condition after a minute, and the set stays ready', async () => {
  const condition = (wanted: string) =>
    kit.set().status?.conditions?.find(({ type }) => type === wanted);
  await kit.create({ leader, replicas: 1 });
  await kit.ready('web-0');
  await label('web-0', 'master');
  await kit.pass(55_000);
  await kit.restart();
  expect(condition('NoLeader')).toBeUndefined();
  await kit.pass(5000);
  expect(condition('NoLeader')?.message).toContain('(role=primary)');
  expect(condition('Ready')?.status).toBe('True');
  await label('web-0', 'primary');
  expect([condition('NoLeader'), kit.set().status?.leaderlessTime]).toEqual([undefined, undefined]);
});

it('OS-305: an update is not undone because the leader fails to hand over', async () => {
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } };
  await kit.create({ leader, hooks, replicas: 2, updateStrategy, progressDeadlineSeconds: 5 });
  await kit.ready('web-0', 'web-1');
  await label('web-0', 'primary');
  await kit.change(({ spec }) => void (spec!.template.spec!.containers[0]!.image = 'next'));
  await kit.ready('web-1');
  calls[0]!.end({ exitCode: 1, output: 'no candidate' });
  await kit.pass(20_000);
  expect(kit.set().status?.failedRevision).toBeUndefined();
  expect(kit.pod('web-1').spec?.containers[0]?.image).toBe('next');
});

describe('OS-326: after a restart', () => {
  it('a scale-down still waits for the election', async () => {
    await kit.create({ leader, podManagementPolicy: 'Parallel' });
    await kit.ready('web-0', 'web-1', 'web-2');
    await label('web-2', 'primary');
    expect(kit.set().status?.leader).toEqual({ name: 'web-2' });
    await kit.restart(async () => {
      await label('web-2', null);
      await kit.change(scaleTo(1));
    });
    await kit.pass(28_000);
    expect(kit.podNames()).toEqual(['web-0', 'web-1', 'web-2']);
    expect(kit.set().status?.leader).toMatchObject({ name: 'web-2', lostTime: expect.any(String) });
    await kit.pass(3000);
    expect(kit.podNames()).toEqual(['web-0']);
  });

  it('a surge member that became the leader and was then lost is recreated', async () => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } };
    await kit.create({ leader, replicas: 1, updateStrategy });
    await kit.ready('web-0');
    await label('web-0', 'primary');
    await kit.change(({ spec }) => {
      if (spec?.template.spec?.containers[0]) spec.template.spec.containers[0].image = 'next';
    });
    await kit.ready('web-1');
    await kit.restart(async () => {
      await kit.client.resource(pods).delete({ namespace, name: 'web-1' });
      await kit.ready('web-0');
    });
    expect(kit.podNames()).toEqual(['web-0']);
    await kit.pass(31_000);
    expect(kit.podNames()).toEqual(['web-0', 'web-1']);
  });
});

it('OS-326: no member is removed before the leader is recorded', async () => {
  await kit.create({ leader, podManagementPolicy: 'Parallel' });
  await kit.ready('web-0', 'web-1', 'web-2');
  kit.refuse(/^PUT ordinalsets\/web\/status/, () => statusError('InternalError', 'no'));
  await label('web-0', 'primary');
  await kit.change(scaleTo(2));
  expect(kit.podNames()).toHaveLength(3);
  kit.refuse(/./, undefined);
  await kit.pass(3000);
  expect(kit.podNames()).toHaveLength(2);
});

it("OS-321: a removed leader's PVC is released for deletion only when its pod is gone and another member leads", async () => {
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Retain' };
  const volumeClaimTemplates = [claimTemplate('data')];
  await kit.create({
    leader,
    hooks,
    replicas: 2,
    volumeClaimTemplates,
    persistentVolumeClaimRetentionPolicy,
  });
  await kit.ready('web-0', 'web-1');
  await label('web-1', 'primary');
  await kit.change(scaleTo(1));
  const owners = () =>
    kit.api.get(persistentVolumeClaims, { namespace, name: 'data-web-1' })?.metadata
      .ownerReferences;
  expect(owners()).toBeUndefined();
  calls[0]?.end({ exitCode: 0, output: '' });
  await kit.converge();
  expect(kit.podNames()).toEqual(['web-0']);
  expect(owners()).toBeUndefined();
  await label('web-0', 'primary');
  expect(owners()).toMatchObject([{ kind: 'Pod', name: 'web-1' }]);
});

describe('OS-329: the leader of a set on several nodes', () => {
  const cordon = async (name: string, spec: object = { unschedulable: true }) => {
    await kit.client.resource(nodes).patch({ name }, { type: 'merge', body: { spec } });
    await kit.converge();
  };
  /** Each budget as `name: minAvailable of members`. */
  const budgets = () =>
    kit.api
      .list(podDisruptionBudgets, namespace)
      .filter((budget) => !isTerminating(budget))
      .map((budget) => {
        const selector = selectorFromObject(budget.spec?.selector);
        const chosen = kit.api
          .list(pods, namespace)
          .filter((pod) => matches(selector, pod.metadata.labels));
        return `${nameOf(budget)}: ${budget.spec?.minAvailable} of ${chosen.map(nameOf).join()}`;
      });
  /** Does the work of the disruption controller for the set's PDB, whose members are all ready. */
  async function countFollowers() {
    const budget = kit.api.get(podDisruptionBudgets, { namespace, name: 'web' })!;
    const counts = { expectedPods: 2, currentHealthy: 2, desiredHealthy: 2, disruptionsAllowed: 0 };
    const status = { ...counts, observedGeneration: budget.metadata.generation };
    await kit.client.resource(podDisruptionBudgets).updateStatus({ ...budget, status });
    await kit.converge();
  }
  const whole = 'web: 2 of web-0,web-1,web-2';

  async function start(spec: Partial<AnySetSpec> = {}, places = ['a', 'b', 'c']) {
    for (const name of new Set(places)) {
      await kit.client
        .resource(nodes)
        .create({ apiVersion: 'v1', kind: 'Node', metadata: { name } });
    }
    await kit.create({
      leader,
      hooks,
      minAvailable: 'Majority',
      podManagementPolicy: 'Parallel',
      ...spec,
    });
    await kit.pass(2000);
    for (const [ordinal, nodeName] of places.entries())
      await kit.patchPod(`web-${ordinal}`, { spec: { nodeName } });
    await kit.ready('web-0', 'web-1', 'web-2');
    await label('web-0', 'primary');
  }

  it('cannot be evicted until its node is cordoned and it has handed over', async () => {
    await start();
    expect(budgets()).toEqual(['web: 2 of web-1,web-2', 'web-ordinal-leader: 1 of web-0']);
    await countFollowers();
    const guarded = ['web: 1 of web-1,web-2', 'web-ordinal-leader: 1 of web-0'];
    expect(budgets()).toEqual(guarded);
    await kit.restart();
    await cordon('b');
    expect([calls, budgets()]).toEqual([[], guarded]);
    await cordon('a');
    calls.shift()?.end({ exitCode: 1, output: 'not yet' });
    await kit.pass(11_000);
    expect(budgets()).toEqual(guarded);
    expect(calls.map(({ pod }) => pod)).toEqual(['web-0']);
    calls.shift()?.end({ exitCode: 0, output: '' });
    await kit.converge();
    expect([calls, budgets()]).toEqual([[], [whole]]);
    await cordon('b', { unschedulable: null });
    await label('web-0', null);
    await label('web-2', 'primary');
    await countFollowers();
    expect(budgets()).toEqual(['web: 1 of web-0,web-1', 'web-ordinal-leader: 1 of web-2']);
  });

  it("hands over for an autoscaler's taint, and has no PDB of its own with evictionPolicy: Allow", async () => {
    await start({ leader: { ...leader, evictionPolicy: 'Allow' } });
    await cordon('a', { taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] });
    expect([calls.map(({ pod }) => pod), budgets()]).toEqual([['web-0'], [whole]]);
  });

  it('hands over for the taint of an EKS node group upgrade, but not for its other values', async () => {
    await start();
    const taint = { key: 'eks.amazonaws.com/nodegroup', effect: 'NoSchedule' };
    await cordon('a', { taints: [{ ...taint, value: 'databases' }] });
    expect(calls).toEqual([]);
    await cordon('a', { taints: [{ ...taint, value: 'unschedulable' }] });
    expect(calls.map(({ pod }) => pod)).toEqual(['web-0']);
  });

  it('is not protected when no member on another node could take over', async () => {
    await start({}, ['a', 'a', 'b']);
    await cordon('b');
    await cordon('a');
    expect([calls, budgets()]).toEqual([[], [whole]]);
  });

  it('loses its own PDB when another PDB selects it', async () => {
    await start({ minAvailable: undefined });
    expect(budgets()).toEqual(['web-ordinal-leader: 1 of web-0']);
    await kit.client.resource(podDisruptionBudgets).create({
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { namespace, name: 'own' },
      spec: { minAvailable: 2, selector: { matchLabels: { app: 'web' } } },
    });
    await kit.converge();
    expect(budgets()).toEqual(['own: 2 of web-0,web-1,web-2']);
  });

  it('shares one PDB with the other members during an update', async () => {
    await start();
    await kit.change(({ spec }) => {
      if (spec) spec.template.spec = { containers: [{ name: 'c', image: 'next' }] };
    });
    expect(budgets()).toEqual([whole]);
  });

  it('gets a single PDB for all members if the controller is forbidden to read nodes', async () => {
    kit.api.beforeRequest = ({ method, path }) => {
      if (method === 'GET' && path.endsWith('/nodes')) throw statusError('Forbidden', 'no');
    };
    await start();
    expect(kit.set().status?.readyReplicas).toBe(3);
    expect(budgets()).toEqual([whole]);
  });
});
