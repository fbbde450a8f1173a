// Tells from a server's image how much the loss of its volume matters.
import { databaseOf } from './catalog.ts';
import type { Database } from './database.ts';
import { imageNameOf } from './image.ts';

export type DataCategory = 'database' | 'cache' | 'metrics' | 'log';

/** These programs are not in the catalog. */
const CACHES = /^(memcached|varnish)(-|$)/;
const METRICS =
  /^(prometheus|alertmanager|thanos|victoria-(metrics|logs)|vm(storage|select|agent)|mimir|cortex|loki|tempo|pyroscope|netdata)$/;

/** For a database that an operator runs, which is not taken for a mere cache. */
export const contentOfDatabase = ({ category }: Database): DataCategory =>
  category === 'log' ? 'log' : 'database';

/** Undefined for an unknown program. */
export function dataCategoryOf(container: {
  readonly image?: string | undefined;
}): DataCategory | undefined {
  const name = imageNameOf(container);
  const database = databaseOf(container);
  if (METRICS.test(name)) return 'metrics';
  if (CACHES.test(name)) return 'cache';
  return database && (database.category ?? 'database');
}

/** Whether the database overwrites its files, so that they cannot be copied while it runs. */
export const changesFilesInPlace = ({ mayBeCache, writesFilesOnce }: Database) =>
  !mayBeCache && !writesFilesOnce;
