// Finds each volume's owner, and the orphaned volumes, which cost money unnoticed.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, podNameOf } from '../../../core/api/ordinal/members.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { parsePodName } from '../../../statefulset/controller/plan/identity.ts';
import { amountOf, type Usage } from '../cluster/usage-history.ts';
import { refOf } from '../cluster/workloads.ts';
import type { VolumeRow } from '../protocol.ts';
import { claimView } from './claim-view.ts';

export interface VolumeFacts {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  readonly pods: readonly Pod[];
  readonly sets: readonly AnySet[];
}

/** Orphaned volumes come first, then the fullest. */
export function volumeRows(facts: VolumeFacts, usage: Usage): VolumeRow[] {
  const users = new Map<string, string>(
    facts.pods.flatMap((pod) =>
      claimNames(pod).map((name) => [`${namespaceOf(pod)}/${name}`, nameOf(pod)] as const),
    ),
  );
  const makers = new Map<string, AnySet>(
    facts.sets.flatMap((set) =>
      (set.spec?.volumeClaimTemplates ?? []).map(
        (template) => [`${namespaceOf(set)}/${nameOf(template)}-${nameOf(set)}`, set] as const,
      ),
    ),
  );
  const ofClaims = facts.claims.map((claim): VolumeRow => {
    const set = makers.get(`${namespaceOf(claim)}/${parsePodName(nameOf(claim)).parent}`);
    return {
      ...refOf(claim),
      ...claimView(claim, usage),
      ...ownership(claim, { set, user: users.get(keyOf(claim)) }),
      set: set && refOf(set),
      createdMs: parseTime(claim.metadata.creationTimestamp),
    };
  });
  const released = facts.volumes.filter(({ status }) => status?.phase === 'Released');
  return [...ofClaims, ...released.map(releasedRow)].toSorted(
    (left, right) =>
      Number(right.isLeft) - Number(left.isLeft) ||
      (right.full ?? 0) - (left.full ?? 0) ||
      (left.name < right.name ? -1 : 1),
  );
}

function ownership(
  claim: PersistentVolumeClaim,
  { set, user }: { set: AnySet | undefined; user: string | undefined },
): Pick<VolumeRow, 'isLeft' | 'whose'> {
  if (user !== undefined) return { isLeft: false, whose: `used by ${user}` };
  const { parent, ordinal } = parsePodName(nameOf(claim));
  if (set) {
    const member = podNameOf(set, ordinal);
    return desiredOrdinals(set).isMember(ordinal)
      ? { isLeft: false, whose: `kept for ${member}` }
      : {
          isLeft: true,
          whose: `retained from ${member}, which was scaled down; reused if the set scales up`,
        };
  }
  if (ordinal < 0 || !parent.includes('-')) return { isLeft: true, whose: 'no pod uses it' };
  // The PVC is named TEMPLATE-SET-N. TEMPLATE and SET may both contain dashes, but a label often
  // has the set's name.
  const labelled = Object.values(claim.metadata.labels ?? {}).find((value) =>
    parent.endsWith(`-${value}`),
  );
  const name = labelled ?? parent.slice(parent.indexOf('-') + 1);
  return { isLeft: true, whose: `probably left by ${name}-${ordinal}, whose set no longer exists` };
}

function releasedRow(volume: PersistentVolume): VolumeRow {
  const { namespace, name } = volume.spec?.claimRef ?? {};
  return {
    ...refOf(volume),
    phase: 'Released',
    capacityBytes: amountOf(volume.spec?.capacity?.['storage']),
    growsToBytes: undefined,
    usedBytes: undefined,
    sharedFreeBytes: undefined,
    full: undefined,
    fullInMs: undefined,
    isBroken: false,
    isLeft: true,
    whose: `released by the deleted PVC ${namespace}/${name}`,
    set: undefined,
    createdMs: parseTime(volume.metadata.creationTimestamp),
  };
}
