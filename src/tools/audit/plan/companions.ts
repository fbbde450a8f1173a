// Tells whether another PVC has the rest of a database member's files, such as its write-ahead log.
import type { VolumeMount } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import type { Volume } from './volume.ts';

const TRANSACTION_LOG =
  /(?<![a-z])(pg)?wal(?![a-z])|xlog|journal|redo|(commit|bin|data|txn?)[-_]?log/i;
const COPIES = /backup|dump|archive|export|import|restore/i;
const ACCESSORIES =
  /\/var\/log\b|(?<![a-z])(logs|audit|conf(ig(db)?)?|etc|te?mp|cache|plugins|certs?|scripts?|initdb)(?![a-z])/i;

/** A database is assumed to need a mount to start, unless its name or path suggests otherwise. */
function hasDatabaseFiles({ name, mountPath, readOnly }: VolumeMount): boolean {
  const words = `${name} ${mountPath}`;
  if (readOnly || COPIES.test(words)) return false;
  return TRANSACTION_LOG.test(words) || !ACCESSORIES.test(words);
}

/** Whether the running database on this volume also keeps files on another PVC. */
export function hasFilesOnOtherClaim({ claim, pods }: Volume): boolean {
  const names = pods.flatMap(({ spec }) => {
    const { containers = [], volumes = [], restartPolicy = 'Always' } = spec ?? {};
    if (restartPolicy !== 'Always') return [];
    const server = containers.find(databaseOf) ?? containers[0];
    const claims = (server?.volumeMounts ?? [])
      .filter(hasDatabaseFiles)
      .flatMap(
        ({ name }) =>
          volumes.find((volume) => volume.name === name)?.persistentVolumeClaim?.claimName ?? [],
      );
    return claims.includes(nameOf(claim)) ? claims : [];
  });
  return names.some((name) => name !== nameOf(claim));
}
