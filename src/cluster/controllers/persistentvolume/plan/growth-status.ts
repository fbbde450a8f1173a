// The status of a PVC whose expansion is in progress, pending or failed (SS-874).
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  findCondition,
  removeCondition,
  setCondition,
} from '../../../../core/api/meta/conditions.ts';
import { requestedStorage } from './local-volume.ts';

type Claim = PersistentVolumeClaim;
type ClaimStatus = NonNullable<Claim['status']>;

const RESIZING = 'Resizing';
const FILE_SYSTEM_PENDING = 'FileSystemResizePending';
const RESIZE_ERROR = 'ControllerResizeError';
const IN_PROGRESS = 'ControllerResizeInProgress';
const INFEASIBLE = 'ControllerResizeInfeasible';

/** Marks the PVC as Resizing; undefined if its status already describes this expansion. */
export function withResizing(claim: Claim, now: string): Claim | undefined {
  const { status } = claim;
  const storage = requestedStorage(claim);
  if (has(status, FILE_SYSTEM_PENDING)) return undefined;
  const isTried = has(status, RESIZING) || has(status, RESIZE_ERROR);
  const isSame = (status?.allocatedResources?.['storage'] ?? storage) === storage;
  if (isTried && isSame) return undefined;
  const condition = { type: RESIZING, status: 'True' } as const;
  const allocatedResources = { ...status?.allocatedResources, storage };
  return marked({ ...claim, status: { ...status, allocatedResources } }, condition, {
    storage: IN_PROGRESS,
    now,
  });
}

/** Marks the PVC as FileSystemResizePending; undefined if it already is. */
export function withFileSystemResizePending(claim: Claim, now: string): Claim | undefined {
  if (has(claim.status, FILE_SYSTEM_PENDING)) return undefined;
  const message =
    'Waiting for user to (re-)start a pod to finish file system resize of volume on node.';
  const condition = { type: FILE_SYSTEM_PENDING, status: 'True', message } as const;
  return marked(claim, condition, { storage: 'NodeResizePending', now });
}

/** Records a resize error; undefined if the PVC already has it. */
export function withResizeError(
  claim: Claim,
  { message, isFeasible, now }: { message: string; isFeasible: boolean; now: string },
): Claim | undefined {
  const known = findCondition(claim.status?.conditions, RESIZE_ERROR);
  if (known?.status === 'True' && known.message === message) return undefined;
  const condition = { type: RESIZE_ERROR, status: 'True', message } as const;
  return marked(claim, condition, { storage: isFeasible ? IN_PROGRESS : INFEASIBLE, now });
}

/** The PVC with its new capacity, and without resize conditions. */
export function withResizeCompleted(claim: Claim, storage: string): Claim {
  const status = settled(claim.status);
  return { ...claim, status: { ...status, capacity: { ...status.capacity, storage } } };
}

/** Clears the error of an expansion that was withdrawn; undefined if there is none. */
export function withoutResizeError(claim: Claim): Claim | undefined {
  if (!has(claim.status, RESIZE_ERROR)) return undefined;
  const { allocatedResources, ...status } = settled(claim.status);
  const { storage: _, ...others } = allocatedResources ?? {};
  const rest = Object.keys(others).length > 0 ? { allocatedResources: others } : {};
  return { ...claim, status: { ...status, ...rest } };
}

const has = (status: ClaimStatus | undefined, type: string) =>
  findCondition(status?.conditions, type)?.status === 'True';

/** Sets a resize condition, and removes the other ones. */
function marked(
  claim: Claim,
  condition: { type: string; status: string; message?: string },
  { storage, now }: { storage: string; now: string },
): Claim {
  const others = withoutGrowth(claim.status);
  const conditions = [...setCondition(others, condition, now)];
  const allocatedResourceStatuses = { ...claim.status?.allocatedResourceStatuses, storage };
  return { ...claim, status: { ...claim.status, conditions, allocatedResourceStatuses } };
}

function withoutGrowth({ conditions = [] }: ClaimStatus = {}) {
  const types = [RESIZING, FILE_SYSTEM_PENDING, RESIZE_ERROR];
  return types.reduce((left, type) => [...removeCondition(left, type)], conditions);
}

function settled(status: ClaimStatus | undefined): ClaimStatus {
  const { conditions: _, allocatedResourceStatuses, ...rest } = status ?? {};
  const conditions = withoutGrowth(status);
  const { storage: __, ...statuses } = allocatedResourceStatuses ?? {};
  return {
    ...rest,
    ...(conditions.length > 0 ? { conditions } : {}),
    ...(Object.keys(statuses).length > 0 ? { allocatedResourceStatuses: statuses } : {}),
  };
}
