// What a member waits for that the quorum keeps running (OS-311, OS-312).
import { nameOf } from '../../../../core/api/meta/object.ts';
import { quorumSize } from '../../../../core/api/meta/share.ts';
import {
  desiredOrdinals,
  ordinalsWithOffline,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { patchCommand } from '../command.ts';
import { truncatedListText } from '../reason.ts';

const ANOTHER_MEMBER = {
  message: 'deleting it would leave fewer than minAvailable members ready',
  opens: 'wait for another member to become ready',
};

export function explainQuorumWait({ set, pods }: Snapshot, ordinal: number) {
  const { isMember, indexOf, count } = desiredOrdinals(set);
  if (isMember(ordinal)) return ANOTHER_MEMBER;
  const { count: replicas, ordinalAt } = ordinalsWithOffline(set);
  const remaining = Array.from({ length: replicas }, (_, index) => ordinalAt(index));
  const namesOf = (ordinals: readonly number[]) =>
    truncatedListText(ordinals.map((member) => podNameOf(set, member)));
  const { minAvailable } = set.spec ?? {};
  const needed =
    minAvailable === 'Majority' && replicas <= 2 ? replicas : quorumSize(minAvailable, replicas);
  const rule = `${needed} of the remaining members must be ready for a quorum`;

  const offline = remaining.filter((member) => indexOf(member) < 0);
  if (offline.length > 0 && count < needed) {
    return {
      message: `the scale-down waits for ${namesOf(offline)}, because ${rule}; that will not end while ordinals.offline lists ${offline.length === 1 ? 'it' : 'them'}`,
      opens: 'scale up again, or bring the offline members back, and the scale-down continues:',
      byItself: false,
      commands: [patchCommand(set, { spec: { ordinals: { offline: null } } })],
    };
  }
  const ready = new Set(pods.filter(isUp).map(nameOf));
  const down = remaining.filter(
    (member) => indexOf(member) >= 0 && !ready.has(podNameOf(set, member)),
  );
  if (down.length === 0) return ANOTHER_MEMBER;
  return {
    message: `the scale-down waits for ${namesOf(down)}, because ${rule}`,
    opens: `wait for ${namesOf(down)}, or scale up again`,
  };
}
