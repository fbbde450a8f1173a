// A store that works in memory, and is saved to etcd's data directory when the API server stops.
// Objects therefore survive a restart of kube-apiserver, and no write waits for the disk.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { lockIdentities } from '../host/process/known-process.ts';
import { lockDirectory, type DirectoryLock } from '../storage/directory-lock.ts';
import { RevisionedStore } from '../storage/revisioned-store.ts';
import {
  EMPTY_HEAD,
  type StoreContents,
  type StoreEngine,
  type StoreRecord,
} from '../storage/store-engine.ts';
import type { Store } from '../storage/store.ts';

const FORMAT = 1;

/** Creates the store. Only one API server at a time can use the directory. */
export function createSavedStore(directory: string, logger: Logger): Store {
  return new RevisionedStore({ logger, engine: createSavingEngine(directory) });
}

function createSavingEngine(directory: string): StoreEngine {
  const path = join(directory, 'ordinal-objects');
  const records = new Map<number, StoreRecord>();
  let head = EMPTY_HEAD;
  let lock: DirectoryLock | undefined;
  const keep = (added: readonly StoreRecord[]) => {
    for (const record of added) records.set(record.entry.revision, record);
  };
  return {
    isShort: false,
    read: () => undefined,
    async open() {
      const saved = readSaved(path);
      lock = lockDirectory(directory, { identities: lockIdentities });
      ({ head } = saved);
      keep(saved.records);
      return saved;
    },
    async commit({ after, appended, forgotten }) {
      head = after;
      keep(appended);
      for (const revision of forgotten) records.delete(revision);
    },
    async close() {
      // Save nothing if the test has already removed the directory.
      if (!lock || !existsSync(directory)) return;
      const saved = serialize({ format: FORMAT, head, records: [...records.values()] });
      writeFileSync(`${path}.new`, saved, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      lock.release();
      lock = undefined;
    },
  };
}

function readSaved(path: string): StoreContents {
  if (!existsSync(path)) return { head: EMPTY_HEAD, records: [] };
  try {
    const saved = deserialize(readFileSync(path)) as StoreContents & { readonly format: unknown };
    if (saved.format !== FORMAT) throw new Error('it has an unknown format');
    return saved;
  } catch (cause) {
    throw new OrdinalError('ORD_ENVTEST', `cannot read ${path}: ${errorMessage(cause)}`, {
      action: 'remove the file to start without objects',
      cause,
    });
  }
}
