// The rules that the simulation of moves seldom or never meets.
import { expect, test } from 'vitest';
import type { Node, Pod } from '../../../core/api/generated/types.ts';
import {
  runningOnSide,
  type MoveRecord,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import { nextMoveStep } from './next-step.ts';
import { specForRunning } from './shape.ts';
import { specHashesOf } from './updates.ts';
import type { CopyProgress, SideView, MoveView } from './view.ts';
import { budget, claim, pod, setWith, sideOf } from './views.fixture.ts';

/** Three members; both clusters are as the record asks. */
function viewOf(
  given: Partial<MoveRecord> = {},
  changed: Partial<Record<MoveSide, Partial<SideView>>> = {},
) {
  const plain = { to: 'b', awayUid: 'b', own: { replicas: 3 }, shared: [], isAtOnce: false };
  const hashes = specHashesOf(setWith({}));
  const record: MoveRecord = {
    ...plain,
    atHome: 3,
    specs: { home: hashes, away: hashes },
    ...given,
  };
  const side = (name: MoveSide): SideView => {
    const running = runningOnSide(record, name);
    const set = setWith(specForRunning('StatefulSet', record.own, running, name === 'home'));
    const claims = [0, 1, 2].map((ordinal) => claim(`data-web-${ordinal}`));
    const left = [
      ...(record.stopped?.ordinals ?? []),
      ...(name === 'home' ? runningOnSide(record, 'away') : []),
    ];
    const placeholders = left.map((one) => pod(one));
    return sideOf(set, {
      pods: running.map((one) => pod(one)),
      placeholders,
      claims,
      ...changed[name],
    });
  };
  return { record, home: side('home'), away: side('away') } satisfies MoveView;
}

const copiedClaims = ['data-web-0', 'data-web-1', 'data-web-2'];
const stepOf = (view: MoveView, goal: MoveSide = 'away', copy: CopyProgress['copy'] = 'close') =>
  nextMoveStep(view, goal, { copy, copiedClaims });
const stopped = { ordinals: [2], nodes: ['n'] };
const node = (status: string, taints: object[] = []) =>
  ({
    metadata: { name: 'n' },
    spec: { taints },
    status: { conditions: [{ type: 'Ready', status }] },
  }) as Node;

test('a member whose pod was removed from an unreachable node is not handed to the target', () => {
  const on = (one: Node) =>
    stepOf(viewOf({ stopped }, { home: { nodes: [one] } }), 'away', 'whole');
  expect(on(node('Unknown'))).toMatchObject({
    type: 'wait',
    what: expect.stringContaining('node n is ready'),
  });
  expect(on(node('Unknown', [{ key: 'node.kubernetes.io/out-of-service' }])).type).toBe('give');
  expect(on(node('True'))).toMatchObject({ type: 'give', record: { atHome: 2 } });
});

test('a member is not handed to the target while its controller may still recreate its pod', () => {
  const view = viewOf({ stopped });
  const set = { ...view.home.set, status: { replicas: 2, observedGeneration: 0 } };
  expect(stepOf({ ...view, home: { ...view.home, set } }, 'away', 'whole').type).toBe('wait');
});

test('a source that somebody has scaled up again is scaled down, and the stray pod is deleted', () => {
  const pods = [0, 1, 2].map((ordinal) => pod(ordinal));
  const scaled = viewOf({ atHome: 2 }, { home: { set: setWith({ replicas: 3 }), pods } });
  expect(stepOf(scaled)).toMatchObject({ type: 'shape', side: 'home', shape: { replicas: 2 } });
  const stray = viewOf({ atHome: 2 }, { home: { pods } });
  expect(stepOf(stray)).toMatchObject({ type: 'delete-pod', side: 'home', pod: pods[2] });
});

test('the move record notes a member that was started in both clusters', () => {
  const pods = [pod(0), pod(1), { ...pod(2), spec: { containers: [], nodeName: 'n' } }];
  const warning = expect.stringContaining('web-2 was started in both clusters');
  for (const scaled of [{}, { set: setWith({ replicas: 3 }) }]) {
    const step = stepOf(viewOf({ atHome: 2 }, { home: { pods, ...scaled } }));
    expect(step).toMatchObject({ type: 'note', warning, record: { losses: [warning] } });
  }
});

test('a ReadWriteOncePod PVC is copied only after its member has stopped', () => {
  const claims = [claim('data-web-2', { accessModes: ['ReadWriteOncePod'] })];
  expect(stepOf(viewOf(), 'away', 'none').type).toBe('open-copy');
  expect(stepOf(viewOf({}, { home: { claims } }), 'away', 'none').type).toBe('try-out');
  const triedOut = { copy: 'none', copiedClaims: [], isTriedOut: true } as const;
  expect(nextMoveStep(viewOf({}, { home: { claims } }), 'away', triedOut).type).toBe('stop');
  expect(stepOf(viewOf({ stopped }, { home: { claims } }), 'away', 'none').type).toBe('open-copy');
});

test('the copy is restarted to include a PVC that has been bound in the meantime', () => {
  const withLogs = (phase: string, record: Partial<MoveRecord> = {}) => {
    const claims = [claim('data-web-2'), { ...claim('logs'), status: { phase } }];
    return viewOf({ shared: ['logs'], ...record }, { home: { claims } });
  };
  expect(stepOf(withLogs('Pending')).type).toBe('stop');
  expect(stepOf(withLogs('Bound')).type).toBe('open-copy');
  expect(stepOf(withLogs('Pending', { stopped }), 'away', 'whole').type).toBe('give');
  expect(stepOf(withLogs('Bound', { stopped }), 'away', 'whole').type).toBe('open-copy');
});

test("PVCs that the set's original retention policy would delete are protected before a member stops", () => {
  const own = { replicas: 3, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
  const view = viewOf({ own, atHome: 2 });
  const claims = view.home.claims.slice(0, 2);
  expect(stepOf(view)).toEqual({ type: 'keep-claims', side: 'home', claims });
  expect(stepOf(view, 'home')).toMatchObject({ side: 'away', claims: [view.away.claims[2]] });

  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name: 'default', uid: 'n' }];
  const kept = claims.map((pvc) => ({ ...pvc, metadata: { ...pvc.metadata, ownerReferences } }));
  expect(stepOf(viewOf({ own, atHome: 2 }, { home: { claims: kept } })).type).toBe('stop');
  const refused = { copy: 'close', copiedClaims, cannotKeepClaims: true } as const;
  expect(nextMoveStep(view, 'away', refused).type).toBe('stop');
});

test('the user is warned of a PVC that was deleted before its last copy', () => {
  expect(stepOf(viewOf({ stopped }), 'away', 'whole')).toMatchObject({ warning: undefined });
  expect(stepOf(viewOf({ stopped }, { home: { claims: [] } }))).toMatchObject({
    type: 'give',
    record: { losses: [expect.stringContaining('the PVC data-web-2 was deleted')] },
  });
});

test('a PDB counts the pods of both clusters, including those of other sets', () => {
  const budgets = [budget({ maxUnavailable: '25%' }), budget({}, 'web-ordinal-move')];
  const withOther = (other: Pod) =>
    viewOf({ atHome: 2 }, { home: { budgets, pods: [pod(0), pod(1), other] }, away: { budgets } });
  const other = (isReady: boolean) => pod('other-0', isReady);
  expect(stepOf(withOther(other(true))).type).toBe('stop');
  expect(stepOf(withOther(other(false)))).toEqual({
    type: 'wait',
    what: '4 pods are ready, not 3, for PodDisruptionBudget budget',
  });
});

test('node drains are blocked in both clusters before a member of a set with a PDB is stopped', () => {
  const budgets = [budget({ maxUnavailable: 1 })];
  expect(stepOf(viewOf({}, { home: { budgets } }))).toEqual({ type: 'hold-drains', side: 'home' });
  const held = [...budgets, budget({}, 'web-ordinal-move')];
  expect(stepOf(viewOf({}, { home: { budgets: held } }))).toMatchObject({ side: 'away' });
});

test('a member that is unready at the target blocks the move, but not --back', () => {
  const view = viewOf({ atHome: 2 }, { away: { pods: [pod(2, false)] } });
  expect(stepOf(view)).toEqual({ type: 'wait', what: 'pod web-2 is ready' });
  expect(stepOf(view, 'home')).toMatchObject({ type: 'stop', transfer: { from: 'away' } });
});

test("a placeholder pod reserves a stopped member's name before the final copy, and is deleted on return", () => {
  const open = viewOf({ stopped }, { home: { placeholders: [] } });
  expect(stepOf(open)).toEqual({ type: 'create-placeholder', side: 'home', ordinal: 2 });
  const refused = nextMoveStep(open, 'away', {
    copy: 'close',
    copiedClaims,
    refusedPlaceholders: [2],
  });
  expect(refused).toMatchObject({ type: 'copy', isLast: true });
  const back = viewOf({}, { home: { placeholders: [pod(2)] } });
  expect(stepOf(back)).toMatchObject({ type: 'delete-pod', side: 'home' });
});

test.each(['home', 'away'] as const)('a PVC that another pod uses (%s) is not copied', (side) => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data-web-2' } }];
  const other = { ...pod('uploads'), spec: { containers: [], volumes } };
  const view = viewOf({}, { [side]: { pods: [...viewOf()[side].pods, other] } });
  expect(stepOf(view)).toMatchObject({ type: 'refuse', message: expect.stringMatching('uploads') });
});

/** The same view, in which the template of one side has changed since the record was written. */
function updated(view: MoveView, side: MoveSide, image = 'v2'): MoveView {
  const { set } = view[side];
  const template = { spec: { containers: [{ name: 'c', image }] } };
  return { ...view, [side]: { ...view[side], set: { ...set, spec: { ...set.spec, template } } } };
}

test('an update of the source is copied after its rollout, before the next member stops', () => {
  const rolling = viewOf({ atHome: 2 }, { home: { pods: [pod(0, true, 'old'), pod(1)] } });
  expect(stepOf(updated(rolling, 'home'))).toMatchObject({ type: 'wait' });
  const view = updated(viewOf({ atHome: 2 }), 'home');
  expect(stepOf(view)).toEqual({ type: 'copy-update', fields: ['template'] });
  expect(stepOf(updated(view, 'away'))).toMatchObject({ type: 'note', warning: undefined });
  expect(stepOf(updated(viewOf({ stopped }), 'home')).type).toBe('restart');
});

test('an update never overwrites a template that was adapted to the target', () => {
  const adapted = updated(viewOf(), 'away', 'mirror/v1');
  const { record } = stepOf(adapted) as { record: MoveRecord };
  expect(stepOf(updated({ ...adapted, record }, 'home')).type).toBe('refuse');
});

test('moving members back is refused while the source has an older template than the target', () => {
  const view = updated(viewOf({ atHome: 2 }), 'away');
  expect(stepOf(view, 'home').type).toBe('refuse');
  expect(stepOf(updated(view, 'home'), 'home').type).toBe('note');
});

test('a member whose PVC is being deleted is not stopped', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-2' } }];
  const pods = [pod(0), pod(1), { ...pod(2), spec: { containers: [], volumes } }];
  const metadata = { name: 'data-web-2', deletionTimestamp: '2026-01-01T00:00:00Z' };
  const claims = [{ ...claim('data-web-2'), metadata }];
  expect(stepOf(viewOf({}, { home: { pods, claims } }))).toMatchObject({
    type: 'refuse',
    message: expect.stringContaining('its PVC data-web-2 is being deleted'),
    side: 'home',
  });
});
