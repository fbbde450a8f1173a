// Finds the cluster that is to be saved or reset.
import { OrdinalError } from '../../core/base/errors.ts';
import { isInContainer } from '../host/container/container-record.ts';
import { dataDirectory, type DataDirectory } from '../host/directory/data-directory.ts';
import { isOrdinalDirectory } from '../host/directory/directory-mark.ts';
import { readLastStart } from '../host/lifecycle/last-options.ts';
import { assertNotRootCluster } from '../host/lifecycle/root-cluster.ts';
import { holdsStore } from '../storage/copy-store.ts';

export const hasStore = ({ store }: DataDirectory): boolean => holdsStore(store);

export function containerUnsupportedError(): OrdinalError {
  return new OrdinalError(
    'ORD_CHECKPOINT',
    'a cluster in a container does not support checkpoints',
    {
      action: 'use `ordinal backup` and `ordinal restore`',
    },
  );
}

export function memoryStoreError(): OrdinalError {
  return new OrdinalError(
    'ORD_CHECKPOINT',
    'checkpoints need a cluster that stores its objects on disk',
    {
      action: 'start it with --durability disk',
    },
  );
}

/** Throws OrdinalError `ORD_CHECKPOINT`. */
export function localCluster(dataDir: string, command: string): DataDirectory {
  const directory = dataDirectory(dataDir);
  assertNotRootCluster(directory, command);
  if (isInContainer(directory)) throw containerUnsupportedError();
  if (!isOrdinalDirectory(directory)) {
    throw new OrdinalError('ORD_CHECKPOINT', `there is no cluster in ${directory.root}`, {
      action: 'see `ordinal ls` for the names of your clusters',
    });
  }
  if (readLastStart(directory).options['durability'] === 'memory') throw memoryStoreError();
  return directory;
}
