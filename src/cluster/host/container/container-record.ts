// The record of a cluster that runs in a container. The cluster's data is in a volume of the
// container engine, so its data directory on the host holds only this record and the kubeconfig.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { OrdinalError, errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import { fileId } from '../../storage/open-files.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { replaceFile } from '../directory/replace-file.ts';
import { ENGINE_COMMANDS, type EngineCommand } from './engine.ts';

export interface ContainerRecord {
  readonly engine: EngineCommand;
  /** The name of both the container and its volume. */
  readonly name: string;
  /** The data directory in which this record was written. */
  readonly root: string;
  readonly image: string;
  /** Defaults to the base image of the Containerfile. */
  readonly baseImage?: string | undefined;
  /** The mounted host folders. */
  readonly mounts: readonly string[];
  /** The API server's port on the loopback interface. */
  readonly port: number;
  /** The registry's port, if the container engine publishes it. */
  readonly registryPort?: number | undefined;
  /** The options of `up`, in the format of ServerRecord. */
  readonly options: Readonly<Record<string, unknown>>;
  /** Set once `down` has begun. If the container still exists after that, it cannot be reused. */
  readonly isStopped: boolean;
}

export const isInContainer = ({ containerFile }: DataDirectory) => existsSync(containerFile);

/** Undefined for a cluster that runs directly on the host. Throws OrdinalError `ORD_DATA_DIR`. */
export function readContainerRecord(directory: DataDirectory): ContainerRecord | undefined {
  const record = readFile(directory.containerFile);
  if (!record || fileId(record.root) === fileId(directory.root)) return record;
  // The directory was moved or copied. A copy is rejected, because `down --wipe` in it would delete
  // the original's data.
  if (readFile(dataDirectory(record.root).containerFile)?.name !== record.name) return record;
  const message = `${directory.root} is a copy of ${record.root}, whose data is in a ${record.engine} volume`;
  const action =
    'delete the copy, and use `ordinal backup` and `ordinal restore` to copy such a cluster';
  throw new OrdinalError('ORD_DATA_DIR', message, { action });
}

export function writeContainerRecord(directory: DataDirectory, record: ContainerRecord): void {
  const staging = `${directory.containerFile}.new`;
  writeFileSync(staging, `${JSON.stringify(record, undefined, 2)}\n`, { mode: 0o600, flush: true });
  replaceFile(staging, directory.containerFile);
}

function readFile(path: string): ContainerRecord | undefined {
  try {
    const record = JSON.parse(readFileSync(path, 'utf8')) as ContainerRecord;
    const isOurs = ENGINE_COMMANDS.includes(record.engine) && /^ordinal-[\w-]+$/.test(record.name);
    if (isOurs) return record;
    throw new Error('it does not name an Ordinal container');
  } catch (cause) {
    // Permission errors are reported by the code that reads the directory's other files.
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(systemErrorCode(cause) ?? '')) return undefined;
    const message = `cannot read ${path}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_DATA_DIR', message, { action: 'choose another --data-dir', cause });
  }
}
