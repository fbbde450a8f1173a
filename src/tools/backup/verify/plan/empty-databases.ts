// Finds the databases of which a backup has no file. Their copy starts all the same, because its
// image initializes a new database, so a ready pod proves nothing.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { ownDisksOf, serverIn } from '../../../catalog/plan/data/data-directories.ts';
import { dataOutsidePvc, locationText } from '../../../catalog/plan/data/data-outside.ts';
import { runsOtherProgram } from '../../../catalog/plan/data/hidden-settings.ts';
import { settingsText } from '../../../catalog/plan/data/data-paths.ts';
import { podWorkloadOf, type KnownObjects } from '../../../catalog/plan/data/workload.ts';
import { EXCLUDE_ANNOTATION } from '../../plan/excluded-claims.ts';

export interface StoredData {
  readonly known: KnownObjects;
  /** By the name of a PVC, how many files the backup has of it, if that was counted. */
  readonly fileCounts: ReadonlyMap<string, number | undefined>;
}

/** Why the verification of this workload is inconclusive, if the backup shows that. */
export function emptyDatabaseText(
  object: KubernetesObject,
  stored: StoredData,
): string | undefined {
  const workload = podWorkloadOf(object);
  const server = serverIn(workload, stored.known);
  const files = server?.database.files;
  if (!server || !files?.alwaysWrites || runsOtherProgram(server)) return undefined;
  if (files.noneIf?.test(settingsText(server))) return undefined;
  const claims = ownDisksOf(server)
    .flatMap((disk) => disk.claims)
    .flatMap(
      (name) =>
        stored.known.objects.get(`PersistentVolumeClaim/${workload.namespace}/${name}`) ?? [],
    );
  const isKnownEmpty = (claim: KubernetesObject) =>
    stored.fileCounts.get(nameOf(claim)) === 0 &&
    /^(false)?$/i.test(claim.metadata.annotations?.[EXCLUDE_ANNOTATION]?.trim() ?? '');
  if (claims.length === 0 || !claims.every(isKnownEmpty)) return undefined;
  const outside = dataOutsidePvc(server);
  const cause = outside ? `. ${locationText(outside.directory, server)}` : '';
  return `the backup has no file of PVC ${abbreviatedList(claims.map(nameOf))}, so the copy of ${server.database.name} has started with an empty database${cause}`;
}
