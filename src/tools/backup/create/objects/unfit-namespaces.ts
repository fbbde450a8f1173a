// Finds the namespaces that would stop the backup of a whole cluster, before any volume is copied.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { missingObjects } from '../../format/partial.ts';
import { byNamespace, claimUsers } from '../../objects/claim-users.ts';
import { coveredScopes } from '../../objects/named-objects.ts';
import { volumeRecords } from '../../objects/volume-records.ts';
import { areObjectsSmall, OBJECTS_BYTES_MAX, storedBytesOf } from '../writing/objects-file.ts';

interface Selected {
  readonly objects: readonly KubernetesObject[];
  readonly leftOut: readonly LeftOutItem[];
}

const mibOf = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)} MiB`;

/**
 * Leaves out the objects of each namespace that cannot be planned, and of the largest ones if all
 * do not fit. For anything but a cluster, it throws OrdinalError `ORD_BACKUP_WHAT` instead.
 */
export async function withoutUnstorableNamespaces<T extends Selected>(
  read: T,
  { isCluster, bytesMax = OBJECTS_BYTES_MAX }: { isCluster: boolean; bytesMax?: number },
): Promise<T> {
  const reasons = new Map<string, string>();
  const all = isCluster ? byNamespace(read.objects.filter(namespaceOf)) : [];
  for (const near of all) {
    try {
      planAll(near);
    } catch (error) {
      reasons.set(namespaceOf(near[0]!), errorMessage(error));
    }
  }
  const kept = () => read.objects.filter((object) => !reasons.has(namespaceOf(object)));
  let bytes = areObjectsSmall(kept()) ? 0 : await storedBytesOf(kept());
  const limit = `the limit for the objects of one backup is ${mibOf(bytesMax)}`;
  const largestLast = bytes > bytesMax ? await bySize(all) : [];
  while (bytes > bytesMax) {
    const largest = largestLast.pop();
    if (!largest) {
      const message = `the objects have ${mibOf(bytes)}, but ${limit}`;
      throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'back up one set at a time' });
    }
    if (reasons.has(largest.namespace)) continue;
    const reason = `they have ${mibOf(largest.bytes)} of the cluster's ${mibOf(bytes)}, but ${limit} (back up this namespace or its applications separately)`;
    reasons.set(largest.namespace, reason);
    bytes = await storedBytesOf(kept());
  }
  const items = [...reasons].map(([namespace, reason]) =>
    missingObjects.namespace(namespace, reason),
  );
  return { ...read, objects: kept(), leftOut: [...read.leftOut, ...items] };
}

/** Runs the steps that a backup later runs on all namespaces at once. */
function planAll(objects: readonly KubernetesObject[]): void {
  coveredScopes(objects);
  claimUsers(objects.filter(isClaim), { objects, pods: [] });
  volumeRecords({ objects, measures: new Map(), mayExist: () => false });
}

async function bySize(all: readonly (readonly KubernetesObject[])[]) {
  const sized = [];
  for (const near of all)
    sized.push({ namespace: namespaceOf(near[0]!), bytes: await storedBytesOf(near) });
  return sized.toSorted((one, other) => one.bytes - other.bytes);
}
