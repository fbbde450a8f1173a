// Remembers the options of `up` for the next `up`, so that a cluster keeps its settings, even after
// a reboot. Options that were never given are not stored, so they follow the defaults of the
// current release.
import { existsSync, readFileSync } from 'node:fs';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { writeRecord } from '../../node/runtime/disk-record.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { readServerRecord, type MachinePorts } from '../directory/server-record.ts';
import { comparedOptions } from './running-server.ts';

interface LastStart extends MachinePorts {
  /** Keyed as in UpOptions. */
  readonly options: Readonly<Record<string, unknown>>;
  /**
   * The last API port, which is reused so that existing kubeconfigs and resolver settings stay
   * valid.
   */
  readonly port?: number | undefined;
  readonly dnsPort?: number | undefined;
  /** The sudo user's directory for this cluster; see sudo-caller.ts. */
  readonly seen?: SudoCallerDirectory | undefined;
}

export interface SudoCallerDirectory {
  readonly root: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Returns empty options for a new cluster. */
export function readLastStart(directory: DataDirectory): LastStart {
  const known = readFile(directory.lastFile);
  if (known) return known;
  // Earlier releases kept options only in the server record, which remains only if the server was
  // killed.
  const record = readServerRecord(directory)?.record;
  if (!record) return { options: {} };
  const { options = { nodes: record.nodes }, server, dnsPort } = record;
  return { options: onlyKept(options), port: Number(new URL(server).port), dnsPort };
}

interface Asked {
  /** Names of the options that the user gave. */
  readonly given: ReadonlySet<string>;
}

/** Fills in the last start's options, except those that were given now. */
export function withLastOptions<T extends Asked>(asked: T, directory: DataDirectory): T {
  const { options } = readLastStart(directory);
  const kept = Object.entries(onlyKept(options)).filter(([name]) => !asked.given.has(name));
  return { ...asked, ...Object.fromEntries(kept) };
}

/**
 * Saves the options from an earlier release's server record, before that record is overwritten. The
 * caller must own the directory.
 */
export function migrateLastStart(directory: DataDirectory, last: LastStart): void {
  const isNews = Object.keys(last.options).length > 0 && !existsSync(directory.lastFile);
  if (isNews) writeRecord(directory.lastFile, last);
}

/**
 * Saves the options and ports for the next `up`. Call this when the server is ready. A full disk is
 * tolerated.
 */
export function rememberStart(
  directory: DataDirectory,
  options: Asked,
  {
    server,
    dnsPort,
    httpPort,
    httpsPort,
    registryPort,
  }: MachinePorts & { server: string; dnsPort: number },
): void {
  const { options: before = {}, seen } = readFile(directory.lastFile) ?? {};
  const names = new Set([...Object.keys(before), ...options.given]);
  const kept = Object.entries(onlyKept({ ...options })).filter(([name]) => names.has(name));
  const ports = { port: Number(new URL(server).port), dnsPort, httpPort, httpsPort, registryPort };
  try {
    writeRecord(directory.lastFile, { options: Object.fromEntries(kept), ...ports, seen });
  } catch (error) {
    printMessage(`ordinal: cannot save the options for the next start: ${errorMessage(error)}`);
  }
}

export function rememberCallerDirectory(
  directory: DataDirectory,
  seen: SudoCallerDirectory | undefined,
): void {
  writeRecord(directory.lastFile, { ...readLastStart(directory), seen });
}

/** The context name of the last start. */
export function lastContextName(directory: DataDirectory): string | undefined {
  const { name } = readLastStart(directory).options;
  return typeof name === 'string' ? name : undefined;
}

/** Updates `atLogin` for a server that is already running. */
export function rememberAtLogin(directory: DataDirectory, atLogin: boolean): void {
  const last = readLastStart(directory);
  writeRecord(directory.lastFile, { ...last, options: { ...last.options, atLogin } });
}

export function rememberOptions(directory: DataDirectory, options: LastStart['options']): void {
  writeRecord(directory.lastFile, { ...readLastStart(directory), options });
}

/** For a copied directory, drops the ports and `atLogin`, which stay with the original. */
export function rememberOptionsForCopy(directory: DataDirectory, { options }: LastStart): void {
  const { atLogin: _, ...others } = options;
  writeRecord(directory.lastFile, { options: others });
}

/** Selects the options that define the cluster and have a value. */
function onlyKept(options: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const known = Object.entries({
    ...comparedOptions(options),
    atLogin: options['atLogin'] ?? null,
  });
  return Object.fromEntries(known.filter(([, value]) => value !== null));
}

function readFile(path: string): LastStart | undefined {
  try {
    const value: unknown = JSON.parse(readFileSync(path, 'utf8'));
    const isOurs = isJsonObject(value) && isJsonObject(value['options']);
    return isOurs ? (value as unknown as LastStart) : undefined;
  } catch {
    return undefined;
  }
}
