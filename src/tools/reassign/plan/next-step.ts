// Decides the next step of giving a volume to another PVC. The progress is kept on the
// PersistentVolume, whose reclaim policy is Retain from before the old PVC is deleted until the new
// one is bound.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../../core/api/meta/helm-release.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { originMark, originOnVolume } from '../../../core/api/ordinal/data-origin.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import {
  emptinessIfUnbound,
  type LossReason,
  reclaimedBy,
} from '../../../core/volume-guard/plan/reason.ts';

export interface ReassignRequest {
  readonly namespace: string;
  readonly from: string;
  readonly to: string;
  /**
   * The volume that PVC `from` was bound to. If this is given, a newer PVC with the same name is
   * left alone.
   */
  readonly volume?: string | undefined;
  /** The Helm release that is to adopt the new PVC. */
  readonly release?: string | undefined;
  /** The reclaim policy stays Retain, so the volume outlives the new PVC. */
  readonly retain?: boolean | undefined;
}

export interface ReassignState {
  readonly old: PersistentVolumeClaim | undefined;
  readonly next: PersistentVolumeClaim | undefined;
  readonly volume: PersistentVolume | undefined;
  /** The pods that mount the old PVC. */
  readonly users: readonly Pod[];
}

export type ReassignStep =
  | {
      readonly do: 'refuse';
      readonly problem: string;
      readonly action: string;
      readonly isOfPod?: true;
    }
  | { readonly do: 'wait'; readonly until: string }
  | { readonly do: 'retain'; readonly patch: object; readonly claim: PersistentVolumeClaim }
  | {
      readonly do: 'delete' | 'make-way';
      readonly claim: PersistentVolumeClaim;
      readonly reason: LossReason;
    }
  | { readonly do: 'reserve' | 'restore'; readonly patch: object }
  | { readonly do: 'create'; readonly claim: PersistentVolumeClaim }
  | { readonly do: 'nothing' };

interface Progress {
  readonly from: string;
  readonly uid: string;
  readonly policy: string;
  /** The UID of a PVC that has the new name, and was never bound. */
  readonly unbound?: string | undefined;
  readonly claim: PersistentVolumeClaim;
}

const PROGRESS = 'apps.ordinal.dev/reassignment';
/**
 * The annotation on the new PVC that names the old one. It tells a repeated command that the work
 * is already done.
 */
const ORIGIN = 'apps.ordinal.dev/reassigned-from';
/**
 * Matches the annotations that are not copied to the new PVC, because they describe the old binding
 * or the old owner.
 */
const OF_OLD_CLAIM = /^((pv|volume|kubectl)\.kubernetes\.io|meta\.helm\.sh)\/|provisioner$/;
const MANAGED_BY = 'app.kubernetes.io/managed-by';

function progressOf({ metadata }: PersistentVolume): Progress | undefined {
  const text = metadata.annotations?.[PROGRESS];
  return text === undefined ? undefined : (JSON.parse(text) as Progress);
}

export function isBeingReassigned(volume: PersistentVolume, request: ReassignRequest): boolean {
  const progress = progressOf(volume);
  return progress?.from === request.from && progress.claim.metadata.namespace === request.namespace;
}

/** The PVC that a volume has or had, also while it is being given to another one. */
export function claimOfVolume(volume: PersistentVolume): { namespace: string; name: string } {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  return { namespace, name: progressOf(volume)?.from ?? name };
}

/** The PVC from which a retained volume was released, as far as the volume tells. */
export function formerClaimOf(
  volume: PersistentVolume,
  { namespace, from: name }: ReassignRequest,
): PersistentVolumeClaim | undefined {
  const { spec = {}, status } = volume;
  const { claimRef, accessModes = [], capacity = {}, volumeMode = 'Filesystem' } = spec;
  const isRetained =
    status?.phase === 'Released' && spec.persistentVolumeReclaimPolicy === 'Retain';
  if (!isRetained || claimRef?.name !== name || claimRef.namespace !== namespace) return undefined;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, uid: claimRef.uid ?? '', annotations: originOnVolume(volume) },
    spec: {
      accessModes,
      volumeMode,
      volumeName: nameOf(volume),
      resources: { requests: capacity },
    },
  };
}

/** The old PVC or, once that is deleted, the copy of its labels and annotations. */
export const claimWithMetadata = ({ old, volume }: ReassignState) =>
  old ?? (volume && progressOf(volume)?.claim);

const refuse = (problem: string, action: string): ReassignStep => ({
  do: 'refuse',
  problem,
  action,
});

export function nextStep(snapshot: ReassignState, request: ReassignRequest): ReassignStep {
  const { next, volume } = snapshot;
  const old = snapshot.old ?? (volume && formerClaimOf(volume, request));
  const { from, namespace } = request;
  const progress = volume && progressOf(volume);
  if (volume && progress) return continuation({ ...snapshot, volume }, progress, request);
  const isDone = next?.metadata.annotations?.[ORIGIN] === from && next.status?.phase === 'Bound';
  if (!snapshot.old && isDone) return { do: 'nothing' };
  if (request.volume !== undefined && next && volume?.spec?.claimRef?.uid === uidOf(next)) {
    return { do: 'nothing' };
  }
  if (!old && request.volume !== undefined) {
    const problem = `PersistentVolume ${request.volume} is neither bound, nor Released with the reclaim policy Retain`;
    return refuse(problem, `see ${quotedCommand('kubectl', 'get', 'pv', request.volume)}`);
  }
  if (!old) return refuse(`PVC ${from} does not exist in ${namespace}`, 'check its name and -n');
  if (!volume || volume.spec?.claimRef?.uid !== uidOf(old)) {
    return refuse(`PVC ${from} is not bound to a volume`, 'name the PVC that has the data');
  }
  // The new PVC may already exist and be Pending, because Kubernetes does not bind a PVC to a
  // Released volume even if the PVC names it.
  const isWaiting = next?.spec?.volumeName === nameOf(volume) && next.status?.phase === 'Pending';
  const unbound = next && emptinessIfUnbound(next) && uidOf(next);
  if (next && !isWaiting && !unbound) return nameTaken(request);
  const claim = newClaim(old, volume, request);
  const present = volume.spec.persistentVolumeReclaimPolicy;
  const policy = request.retain ? 'Retain' : (present ?? 'Retain');
  const text = JSON.stringify({ from, uid: uidOf(old), policy, claim, unbound } satisfies Progress);
  const patch = patchOf(volume, { persistentVolumeReclaimPolicy: 'Retain' }, text);
  return whileInUse(snapshot, request) ?? { do: 'retain', patch, claim };
}

const reassignAdvice = (from: string, to: string, namespace: string) =>
  quotedCommand('ordinal', 'reassign', `pvc/${from}`, '--to', to, '-n', namespace);

const nameTaken = ({ from, to, volume, namespace }: ReassignRequest) =>
  refuse(
    `PVC ${to} already exists, and may have the only copy of your data`,
    volume === undefined
      ? `look at the files in both PVCs. Only if the data is in ${from} and you need nothing in ${to}, delete ${to} and run this again`
      : `stop its pods, keep its data with ${reassignAdvice(to, `${to}-newer`, namespace)}, and run this again`,
  );

const isFinished = ({ status }: Pod) => status?.phase === 'Succeeded' || status?.phase === 'Failed';

function whileInUse(
  { users }: ReassignState,
  { from, namespace }: ReassignRequest,
): ReassignStep | undefined {
  if (users.length === 0) return undefined;
  const staying = users.filter(({ metadata }) => !metadata.deletionTimestamp);
  const namesOf = (pods: readonly Pod[]) => pods.map(nameOf).join(', ');
  if (staying.length === 0) return { do: 'wait', until: `pod ${namesOf(users)} is gone` };
  const active = staying.filter((pod) => !isFinished(pod));
  const [problem, action] =
    active.length > 0
      ? [
          `pod ${namesOf(active)} uses PVC ${from}`,
          'scale its workload to zero; if that is a set with whenScaled: Delete, change that to Retain first, or the scale-down deletes its PVCs',
        ]
      : [
          `pod ${namesOf(staying)} has finished, but keeps PVC ${from} from being deleted`,
          `run ${quotedCommand('kubectl', 'delete', 'pod', ...staying.map(nameOf), '-n', namespace)}, and then this again`,
        ];
  return { do: 'refuse', problem, action, isOfPod: true };
}

function continuation(
  snapshot: ReassignState & { readonly volume: PersistentVolume },
  { from, uid, policy, claim, unbound }: Progress,
  request: ReassignRequest,
): ReassignStep {
  const { old, next, volume } = snapshot;
  const { claimRef, persistentVolumeReclaimPolicy } = volume.spec ?? {};
  const to = nameOf(claim);
  if (to !== request.to || from !== request.from) {
    const action = `finish that with ${reassignAdvice(from, to, request.namespace)}`;
    return refuse(`the volume of PVC ${from} is already on its way to ${to}`, action);
  }
  if (persistentVolumeReclaimPolicy !== 'Retain') {
    const problem = `the reclaim policy of PersistentVolume ${nameOf(volume)} was changed`;
    return refuse(problem, 'set it to Retain, and run this again');
  }
  if (next?.spec?.volumeName && next.spec.volumeName !== nameOf(volume)) return nameTaken(request);
  // A PVC that a set creates after this binds to the reserved volume by itself.
  const reason = next && uidOf(next) === unbound && emptinessIfUnbound(next);
  if (reason) {
    return next.metadata.deletionTimestamp
      ? { do: 'wait', until: `PVC ${to} is gone` }
      : { do: 'make-way', claim: next, reason };
  }
  if (old && uidOf(old) === uid) {
    const deletion: ReassignStep = old.metadata.deletionTimestamp
      ? { do: 'wait', until: `PVC ${from} is gone` }
      : { do: 'delete', claim: old, reason: { is: 'stored', at: 'its retained volume' } };
    return whileInUse(snapshot, request) ?? deletion;
  }
  if (claimRef?.uid === uid || !claimRef) {
    const reference = { namespace: request.namespace, name: to, uid: null, resourceVersion: null };
    return { do: 'reserve', patch: patchOf(volume, { claimRef: reference }) };
  }
  if (claimRef.name !== to || claimRef.namespace !== request.namespace) {
    const problem = `PersistentVolume ${nameOf(volume)} was given to PVC ${claimRef.name}`;
    return refuse(problem, 'find out who did that; the volume is retained');
  }
  if (!next) return { do: 'create', claim };
  const isBound = next.status?.phase === 'Bound' && volume.status?.phase === 'Bound';
  if (!isBound || claimRef.uid !== uidOf(next) || next.metadata.deletionTimestamp) {
    return { do: 'wait', until: `PVC ${to} is bound` };
  }
  const spec = reclaimedBy(policy, { is: 'stored', at: `PVC ${to}` });
  return { do: 'restore', patch: patchOf(volume, spec, null) };
}

/** The patch applies only to the version of the volume that was inspected. */
function patchOf({ metadata }: PersistentVolume, spec: object, progress?: string | null): object {
  const annotations = progress === undefined ? {} : { [PROGRESS]: progress };
  return { metadata: { resourceVersion: metadata.resourceVersion, annotations }, spec };
}

function newClaim(
  old: PersistentVolumeClaim,
  volume: PersistentVolume,
  { namespace, from, to, release }: ReassignRequest,
): PersistentVolumeClaim {
  const { metadata, spec = {} } = old;
  const { [MANAGED_BY]: _manager, ...labels } = metadata.labels ?? {};
  const kept = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => !OF_OLD_CLAIM.test(key),
  );
  // For a Helm release, the old labels and annotations are dropped, because they would conflict
  // with the chart's own.
  const own =
    release === undefined
      ? { labels, annotations: Object.fromEntries(kept) }
      : {
          labels: { [MANAGED_BY]: 'Helm' },
          annotations: {
            [HELM_RELEASE_NAME]: release,
            [HELM_RELEASE_NAMESPACE]: namespace,
            // The previous revision does not have this PVC, so a rollback would delete it.
            'helm.sh/resource-policy': 'keep',
          },
        };
  const { dataSource: _source, dataSourceRef: _reference, selector: _selector, ...rest } = spec;
  const annotations = { ...own.annotations, [ORIGIN]: from, ...originMark(old, nameOf(volume)) };
  const storageClassName = volume.spec?.storageClassName ?? '';
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: to, namespace, labels: own.labels, annotations },
    spec: { ...rest, storageClassName, volumeName: nameOf(volume) },
  };
}
