// Adds the volumes of a new backup and the breaks in their history to its description.
import { keyOf, namespaceOf, uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { Work } from '../../../core/volume-copy/work.ts';
import { isPartial, type DescribedBackup } from '../format/backup-description.ts';
import type { BackupInfo } from '../format/backup-format.ts';
import { byNamespace } from '../objects/claim-users.ts';
import { isClaim } from '../objects/stored-objects.ts';
import { findBreaks, unrecordedBackups } from '../retention/find-breaks.ts';
import { breakText, releaseCommand } from '../retention/holds.ts';
import { measureUnrecorded } from '../retention/read-history.ts';
import type { BackupPlace } from '../storage/backup-place.ts';
import { volumeRecords, type ReadVolumes } from './volume-records.ts';

interface NewDescription extends Omit<ReadVolumes, 'isPartial'> {
  readonly name: string;
  readonly info: BackupInfo;
  readonly earlier: readonly DescribedBackup[];
}

export async function withHistory(place: BackupPlace, backup: NewDescription): Promise<BackupInfo> {
  const { name, objects, earlier } = backup;
  const volumes = volumeRecords({ ...backup, isPartial: isPartial(backup.info) });
  const info = { ...backup.info, volumes };
  const createdMs = new Map(
    objects
      .filter(isClaim)
      .map((one) => [keyOf(one), Date.parse(one.metadata.creationTimestamp ?? '')]),
  );
  const unrecorded = await measureUnrecorded(place, unrecordedBackups({ name, info, earlier }));
  const breaks = findBreaks({ name, info, earlier, createdMs, unrecorded });
  return { ...info, ...(breaks.length > 0 && { breaks }) };
}

/** A break that only some members have is reported once, and any other until it is settled. */
export function warnOfBreaks(
  { name, info, earlier }: Pick<NewDescription, 'name' | 'info' | 'earlier'>,
  { warn }: Work,
): void {
  for (const one of info.breaks ?? []) {
    if (one.state !== 'total' && one.after !== name) continue;
    warn(
      `warning: ${breakText(one, earlier)}. To get the earlier data back, restore SOURCE/${one.before} with --in-place. It is kept until you release it with ${releaseCommand(one.before)}`,
    );
  }
}

/** Snapshots and helper pods find a PVC by its name, so they may have read another volume. */
export async function refuseReplacedClaims(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const bound = objects.filter(isClaim).filter(({ status }) => status?.phase === 'Bound');
  for (const claims of byNamespace(bound)) {
    const namespace = namespaceOf(claims[0] ?? {});
    const { items } = await listAll(client.resource(persistentVolumeClaims), { namespace });
    const uids = new Map(items.map((claim) => [keyOf(claim), uidOf(claim)]));
    const replaced = claims.find(
      (claim) => (uids.get(keyOf(claim)) ?? uidOf(claim)) !== uidOf(claim),
    );
    if (!replaced) continue;
    const message = `PVC ${keyOf(replaced)} was replaced during the backup`;
    throw new OrdinalError('ORD_VOLUME_DATA', message, { action: 'run the backup again' });
  }
}
