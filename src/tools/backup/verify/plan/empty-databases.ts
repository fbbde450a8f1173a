// Finds the databases of which a backup has no file. Their copy starts all the same, because its
// image initializes a new database, so a ready pod proves nothing.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { ownDisksOf } from '../../../catalog/plan/data/data-directories.ts';
import { dataOutsidePvc, locationText } from '../../../catalog/plan/data/data-outside.ts';
import { mustHaveFiles } from '../../../catalog/plan/data/persistence.ts';
import { serversIn, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import {
  podWorkloadOf,
  type KnownObjects,
  type PvcVolume,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import { EXCLUDE_ANNOTATION } from '../../plan/excluded-claims.ts';

export interface BackedUpData {
  readonly known: KnownObjects;
  /** By the name of a PVC, how many files the backup has of it, if that was counted. */
  readonly fileCounts: ReadonlyMap<string, number | undefined>;
}

/** Why the verification of this workload is inconclusive, if the backup shows that. */
export function emptyDatabaseText(
  object: KubernetesObject,
  stored: BackedUpData,
): string | undefined {
  const servers = serversIn(podWorkloadOf(object), stored.known);
  return servers.flatMap((server) => emptyServerText(server, stored) ?? [])[0];
}

/** Whatever the program is, a copy that starts on empty PVCs has not shown any data. */
export function emptyVolumesText(
  object: KubernetesObject,
  stored: BackedUpData,
): string | undefined {
  const workload = podWorkloadOf(object);
  const names = emptyClaimsText(workload.disks, workload, stored);
  return (
    names &&
    `the backup has no file of PVC ${names}, so the copy has started empty, and the data of ${object.kind} ${nameOf(object)} may be elsewhere`
  );
}

function emptyServerText(server: DatabaseContainer, stored: BackedUpData): string | undefined {
  if (!mustHaveFiles(server)) return undefined;
  const names = emptyClaimsText(ownDisksOf(server), server.workload, stored);
  if (!names) return undefined;
  const outside = dataOutsidePvc(server);
  const cause = outside ? `. ${locationText(outside)}` : '';
  return `the backup has no file of PVC ${names}, so the copy of ${server.database.name} has started with an empty database${cause}`;
}

/** The names of the PVCs, if all of them are known to be empty. */
function emptyClaimsText(
  disks: readonly PvcVolume[],
  { namespace }: Workload,
  stored: BackedUpData,
) {
  const claims = disks
    .flatMap((disk) => disk.claims)
    .flatMap(
      (name) => stored.known.objects.get(`PersistentVolumeClaim/${namespace}/${name}`) ?? [],
    );
  const isKnownEmpty = (claim: KubernetesObject) =>
    stored.fileCounts.get(nameOf(claim)) === 0 &&
    /^(false)?$/i.test(claim.metadata.annotations?.[EXCLUDE_ANNOTATION]?.trim() ?? '');
  return claims.length > 0 && claims.every(isKnownEmpty)
    ? abbreviatedList(claims.map(nameOf))
    : undefined;
}
