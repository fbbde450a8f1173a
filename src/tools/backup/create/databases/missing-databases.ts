// Decides which PVCs make a backup partial, because they were seen to lack their database. Pure.
import { containerStatusOf } from '../../../../core/api/core/pod/container-status.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf } from '../../../../core/api/meta/object.ts';
import { ownDisksOf } from '../../../catalog/plan/data/data-directories.ts';
import {
  dataOutsidePvc,
  locationText,
  type DataOutside,
} from '../../../catalog/plan/data/data-outside.ts';
import { mustHaveFiles } from '../../../catalog/plan/data/persistence.ts';
import type { DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import { correctionOf } from '../../../stops/plan/lost-data.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { missingData } from '../../format/partial.ts';
import type { VolumeMeasure } from '../../format/volume-record.ts';
import { isExcluded } from '../../plan/excluded-claims.ts';
import { isSeenEmpty, databaseServersOf, type CopiedUser } from './empty-volumes.ts';

export function absenceText(outside: DataOutside): string {
  const what = outside.directory.content === 'files' ? 'the database' : 'a part of the database';
  const absence = outside.isCertain ? 'is not in the backup' : 'is probably not in the backup';
  return `${what} ${absence}, because ${locationText(outside)}. To correct that, ${correctionOf(outside)}`;
}

/** For a finding whose state makes the backup partial. */
export const absentByFinding = (outside: DataOutside, claims: readonly PersistentVolumeClaim[]) =>
  itemsOf(ownClaimsOf(outside.server, claims), absenceText(outside));

/**
 * For a server whose PVCs had no file at all when they were copied, whatever its manifests say. It
 * has to be ready, because a server that is starting may not have written its first file yet.
 */
export function absentByMeasure(
  copy: CopiedUser,
  measures: ReadonlyMap<string, VolumeMeasure>,
): LeftOutItem[] {
  if (copy.isAccepted) return [];
  return databaseServersOf(copy).flatMap((server) => {
    const own = ownClaimsOf(server, copy.claims);
    const isReady = containerStatusOf(copy.pod, server.container)?.ready;
    if (!isReady || mustHaveFiles(server) !== 'certainly') return [];
    if (!own.every((claim) => isSeenEmpty(claim, copy, measures))) return [];
    const outside = dataOutsidePvc(server);
    const advice = outside
      ? `Its manifests suggest that ${locationText(outside)}. To correct that, ${correctionOf(outside)}`
      : 'Take a dump first, then mount the PVC at the data directory of the server, and load the dump';
    const reason = `the database is not in the backup, because ${server.database.name} runs and always writes files, but the PVC has none. ${advice}`;
    return itemsOf(own, reason);
  });
}

/** Empty if one of the server's PVCs is excluded, or is not among `claims`. */
function ownClaimsOf(server: DatabaseContainer, claims: readonly PersistentVolumeClaim[]) {
  const names = new Set(ownDisksOf(server).flatMap((disk) => disk.claims));
  const own = claims.filter((claim) => names.has(nameOf(claim)) && !isExcluded(claim));
  return own.length === names.size ? own : [];
}

const itemsOf = (claims: readonly PersistentVolumeClaim[], reason: string): LeftOutItem[] =>
  claims.map((claim) => missingData.database(keyOf(claim), reason));
