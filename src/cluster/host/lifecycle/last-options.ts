// Remembers the options of `up` for the next one, so that a cluster stays the same, also after a
// reboot. Options that were never given are not kept, so that they follow the defaults of the
// release.
import { existsSync, readFileSync } from 'node:fs';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { writeRecord } from '../../node/runtime/disk-record.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { comparedOptions } from './running-server.ts';
import { readServerRecord, type MachinePorts } from '../directory/server-record.ts';

interface LastStart extends MachinePorts {
  /** By their names in UpOptions. */
  readonly options: Readonly<Record<string, unknown>>;
  /** Where it served, so that kubeconfigs and resolvers that are in use stay right. */
  readonly port?: number | undefined;
  readonly dnsPort?: number | undefined;
  /** Where the user who called sudo sees it; see sudo-caller.ts. */
  readonly seen?: SeenPlace | undefined;
}

export interface SeenPlace {
  readonly root: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Nothing is known of a cluster that is new. */
export function readLastStart(directory: DataDirectory): LastStart {
  const known = readFile(directory.lastFile);
  if (known) return known;
  // Earlier releases have the record only, and only of a server that was killed.
  const record = readServerRecord(directory)?.record;
  if (!record) return { options: {} };
  const { options = { nodes: record.nodes }, server, dnsPort } = record;
  return { options: onlyKept(options), port: Number(new URL(server).port), dnsPort };
}

interface Asked {
  /** Names of the options that the user gave. */
  readonly given: ReadonlySet<string>;
}

/** The options of the last time, but for those that were given now. */
export function likeLastTime<T extends Asked>(asked: T, directory: DataDirectory): T {
  const { options } = readLastStart(directory);
  const kept = Object.entries(onlyKept(options)).filter(([name]) => !asked.given.has(name));
  return { ...asked, ...Object.fromEntries(kept) };
}

/** Of an earlier release: before its record is replaced. Call it with the directory taken. */
export function keepLastStart(directory: DataDirectory, last: LastStart): void {
  const isNews = Object.keys(last.options).length > 0 && !existsSync(directory.lastFile);
  if (isNews) writeRecord(directory.lastFile, last);
}

/** Call it when the server is ready. A full disk is no reason to end it. */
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
    process.stderr.write(
      `ordinal: cannot save the options for the next start: ${errorMessage(error)}\n`,
    );
  }
}

export function rememberSeen(directory: DataDirectory, seen: SeenPlace | undefined): void {
  writeRecord(directory.lastFile, { ...readLastStart(directory), seen });
}

/** Of the cluster's context. */
export function nameOfLast(directory: DataDirectory): string | undefined {
  const { name } = readLastStart(directory).options;
  return typeof name === 'string' ? name : undefined;
}

/** Of a server that runs already. */
export function rememberAtLogin(directory: DataDirectory, atLogin: boolean): void {
  const last = readLastStart(directory);
  writeRecord(directory.lastFile, { ...last, options: { ...last.options, atLogin } });
}

export function rememberOptions(directory: DataDirectory, options: LastStart['options']): void {
  writeRecord(directory.lastFile, { ...readLastStart(directory), options });
}

/** For a copy: its original has the addresses, and is what starts at login. */
export function rememberForCopy(directory: DataDirectory, { options }: LastStart): void {
  const { atLogin: _, ...others } = options;
  writeRecord(directory.lastFile, { options: others });
}

/** Those that say what the cluster is, as far as they have a value. */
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
