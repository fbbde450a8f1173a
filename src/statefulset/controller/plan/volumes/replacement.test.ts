import { expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../../core/api/storage/lost-volume.ts';
import { buildClaims } from '../claims.ts';
import { findMembers } from '../find-members.ts';
import {
  buildOrdinalSet,
  claimsIn,
  members,
  parallel,
  storedClaim,
} from '../testing/rules-test-kit.ts';
import { buildSnapshot } from '../testing/set-builder.ts';
import { volumeReplacementStepOf } from './replacement.ts';

const volumeClaimTemplates = [{ metadata: { name: 'data' } }];
type State = 'ready' | 'unready' | { readySeconds: number };

/** What happens to each member. The PVCs of the unready ones are annotated or lost. */
function steps(states: State[], { lostMs }: { lostMs?: number } = {}) {
  const memberReplacement = { afterSeconds: 60 };
  const spec = { ...parallel, replicas: states.length, volumeClaimTemplates, memberReplacement };
  const set = buildOrdinalSet(spec);
  const claims = states.map((state, ordinal) => {
    const claim = buildClaims(set, ordinal)[0]!;
    const annotations =
      state === 'unready' && lostMs === undefined ? { [REPLACE_VOLUME_ANNOTATION]: 'true' } : {};
    return {
      ...claim,
      metadata: { ...claim.metadata, uid: state === 'unready' ? state : 'ready', annotations },
    };
  });
  const snapshot = {
    ...buildSnapshot(set, members(set, states)),
    claim: (name: string) => claims.find(({ metadata }) => metadata.name === name),
    lostForMs: new Map(lostMs === undefined ? [] : [['unready', lostMs]]),
  };
  const { members: all } = findMembers(snapshot);
  return all.map((member) => volumeReplacementStepOf(snapshot, member, all)?.step ?? '-').join(' ');
}

it('OS-413: members are replaced one at a time, while the others have a quorum', () => {
  expect(steps(['ready', 'unready', 'ready'])).toBe('- delete -');
  expect(steps(['ready', 'unready', 'unready'])).toBe('- held held');
  expect(steps(['ready', 'unready', 'unready', 'ready', 'ready'])).toBe('- delete held - -');
  expect(steps(['unready'])).toBe('held');
});

it('OS-413: a member that has been ready for under 30 s does not count as a copy of the data', () => {
  expect(steps(['ready', 'unready', { readySeconds: 29 }])).toBe('- held -');
  expect(steps(['ready', 'unready', { readySeconds: 30 }])).toBe('- delete -');
  expect(steps([{ readySeconds: 1 }, 'unready', 'ready', 'ready', 'ready'])).toBe('- held - - -');
});

it('OS-413: when the user removes the replace annotation, the controller removes the ones that it added to other PVCs', () => {
  const set = buildOrdinalSet({
    volumeClaimTemplates: [...volumeClaimTemplates, { metadata: { name: 'logs' } }],
  });
  const written = (claims: readonly PersistentVolumeClaim[]) => {
    const snapshot = {
      ...buildSnapshot(set, members(set, ['unready', 'ready', 'ready'])),
      claim: claimsIn(claims),
    };
    const { members: all } = findMembers(snapshot);
    const replacement = volumeReplacementStepOf(snapshot, all[0]!, all);
    const [action] = replacement && 'actions' in replacement ? replacement.actions : [];
    return action?.type === 'update-claims' ? action.claims.update : [];
  };
  const data = storedClaim('data-web-0');
  const logs = storedClaim('logs-web-0', { annotations: {} });
  const marked = written([
    storedClaim('data-web-0', { annotations: { [REPLACE_VOLUME_ANNOTATION]: 'true' } }),
    logs,
  ]);
  expect(marked).toMatchObject([
    { metadata: { name: 'logs-web-0', annotations: { [REPLACE_VOLUME_ANNOTATION]: 'true' } } },
  ]);
  expect(written([data, ...marked])).toEqual([logs]);
});

it('OS-414: a member with a lost volume is replaced only after afterSeconds', () => {
  expect(steps(['ready', 'unready', 'ready'], { lostMs: 59_000 })).toBe('- - -');
  expect(steps(['ready', 'unready', 'ready'], { lostMs: 60_000 })).toBe('- prepare -');
});

it('OS-413: an extra member raises the quorum for a replacement only once it has started', () => {
  const stepOfLost = (startedMembers: string) => {
    const hooks = { leave: { command: ['leave'] } };
    const spec = { ...parallel, replicas: 4, volumeClaimTemplates, hooks };
    const set = { ...buildOrdinalSet(spec), status: { replicas: 4, startedMembers } };
    const pods = members(set, ['ready', 'ready', 'pending', 'pending']);
    pods[3]!.metadata.annotations = { 'apps.ordinal.dev/extra': 'true' };
    const annotations = { [REPLACE_VOLUME_ANNOTATION]: 'true' };
    const claim = claimsIn([2, 3].map((at) => storedClaim(`data-web-${at}`, { annotations })));
    const snapshot = { ...buildSnapshot(set, pods), claim };
    const { members: all } = findMembers(snapshot);
    return volumeReplacementStepOf(snapshot, all[2]!, all)?.step;
  };
  expect([stepOfLost('0-2'), stepOfLost('0-3')]).toEqual(['delete', 'held']);
});
