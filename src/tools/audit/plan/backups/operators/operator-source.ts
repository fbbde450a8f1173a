// Shared code for the backups that operators take. Such a backup covers a whole database, and its
// objects are read only if a PVC is marked as belonging to that operator.
import { keyOf, namespaceOf } from '../../../../../core/api/meta/object.ts';
import {
  isOperatorRepository,
  type OperatedKind,
} from '../../../../catalog/plan/operated-volumes.ts';
import { isAnyUnread, timeOf, type Inventory } from '../../inventory.ts';
import { operatedKindsIn, type OperatorResource } from '../../operators.ts';
import type { Volume } from '../../volume.ts';
import { whyBackupClaimIsUnsafe } from '../ordinal/targets.ts';
import { evidenceOfSnapshot } from '../snapshots.ts';
import type { BackupSource, BackupCopy, DoubtfulBackup, BackupEvidence } from '../source.ts';

export interface DatabaseBackup extends BackupCopy {
  /** The name of the PVC that stores the backup. */
  readonly claim?: string | undefined;
  readonly isSnapshot?: boolean;
}

export interface OperatorBackups {
  /** The `NAMESPACE/NAME` of the PVCs to which the operator writes backups. */
  readonly repositories?: ReadonlySet<string>;
  of(database: OperatorResource, volume: Volume): readonly (DatabaseBackup | DoubtfulBackup)[];
}

interface Reader {
  readonly kinds: readonly [OperatedKind, ...OperatedKind[]];
  /** The resources to read besides those that the catalog names. */
  readonly resources?: readonly string[];
  index(inventory: Inventory): OperatorBackups;
}

export function operatorSource(reader: Reader): BackupSource {
  const { kinds, resources = [] } = reader;
  const name = kinds[0].operator;
  const resourcesOf = ({ resource, backups }: OperatedKind) => [
    resource,
    ...(backups ? [backups.resource] : []),
    ...resources,
  ];
  return {
    name,
    resources: [],
    furtherResources(inventory) {
      const used = operatedKindsIn(inventory);
      return kinds.filter((kind) => used.has(kind)).flatMap(resourcesOf);
    },
    index(inventory, { volumes }) {
      const backups = reader.index(inventory);
      const byKey = new Map(volumes.map((volume) => [keyOf(volume.claim), volume]));
      const traceOf = (
        backup: DatabaseBackup,
        { object }: OperatorResource,
        volume: Volume,
      ): BackupEvidence => {
        const { claim, isSnapshot, ...rest } = backup;
        const copy = { ...rest, dataSinceMs: timeOf(object?.metadata.creationTimestamp) };
        if (isSnapshot)
          return evidenceOfSnapshot(copy, `${name} took volume snapshots`, volume.persistent);
        if (claim === undefined) return copy;
        const target = byKey.get(`${namespaceOf(volume.claim)}/${claim}`);
        const written = {
          writes: `${name} writes backups to`,
          name: claim,
          target,
          atMs: copy.atMs,
        };
        return whyBackupClaimIsUnsafe(written, volume) ?? { ...copy, target };
      };
      return (volume) => {
        const databases = volume.operators.filter(({ of }) => kinds.includes(of));
        const isRepository =
          (databases.length > 0 && isOperatorRepository(volume.claim)) ||
          (backups.repositories?.has(keyOf(volume.claim)) === true && !hasServer(volume));
        if (isRepository) return [{ isTarget: true }];
        return databases.flatMap((database): BackupEvidence[] => [
          ...backups
            .of(database, volume)
            .map((backup) => ('doubt' in backup ? backup : traceOf(backup, database, volume))),
          ...(isAnyUnread(inventory, resourcesOf(database.of))
            ? [{ doubt: `The objects of ${name} could not be read.`, proof: 'unread' as const }]
            : []),
        ]);
      };
    },
  };
}

const hasServer = ({ workloads }: Volume) => workloads.some(({ kind }) => kind !== 'CronJob');
