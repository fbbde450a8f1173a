// A cluster in a container has its data in a volume of the container engine. Its data directory on
// this machine records where, and has its kubeconfig.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { OrdinalError, errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import { fileId } from '../../storage/open-files.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { replaceFile } from '../directory/replace-file.ts';
import { ENGINE_COMMANDS, type EngineCommand } from './engine.ts';

export interface ContainerRecord {
  readonly engine: EngineCommand;
  /** Of the container and of its volume. */
  readonly name: string;
  /** The data directory that it was written in. */
  readonly root: string;
  readonly image: string;
  /** Absent: that of the Containerfile. */
  readonly baseImage?: string | undefined;
  /** Folders of this machine. */
  readonly mounts: readonly string[];
  /** Of the API, on the loopback. */
  readonly port: number;
  /** Of the registry, if the engine publishes it. */
  readonly registryPort?: number | undefined;
  /** As ServerRecord has them. */
  readonly options: Readonly<Record<string, unknown>>;
  /** `down` has begun: a container that is still there is of no use. */
  readonly isStopped: boolean;
}

export const isInContainer = ({ containerFile }: DataDirectory) => existsSync(containerFile);

/** Undefined for a cluster of the machine itself. Throws OrdinalError `ORD_DATA_DIR`. */
export function readContainerRecord(directory: DataDirectory): ContainerRecord | undefined {
  const record = readFile(directory.containerFile);
  if (!record || fileId(record.root) === fileId(directory.root)) return record;
  // It was moved, or copied: then `down --wipe` would take the data of the original.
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
    // Whose the directory is, is said by those who read its other files.
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(systemErrorCode(cause) ?? '')) return undefined;
    const message = `cannot read ${path}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_DATA_DIR', message, { action: 'choose another --data-dir', cause });
  }
}
