// Identifies a process across pid reuse, kubelet restarts and reboots: boot id + pid + start time.
// Shell scripts record it with builtins only, as one line: "<boot id> </proc/PID/stat line>".
import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { OrdinalError } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';

export interface ProcessIdentity {
  readonly bootId: string;
  readonly pid: number;
  /** Field 22 of /proc/PID/stat: clock ticks after boot. */
  readonly startTicks: number;
}

interface ProcessStat {
  readonly pid: number;
  /** One letter; `Z` is a process that has ended and was not waited for. */
  readonly state: string;
  readonly parentPid: number;
  /** Number n of its terminal /dev/pts/n; undefined without one. */
  readonly terminal: number | undefined;
  /** User + system time in clock ticks, including children that were waited for. */
  readonly cpuTicks: number;
  readonly startTicks: number;
}

/**
 * Parses a line of the form `<boot id> </proc/PID/stat line>`. Returns undefined if the line is
 * empty, truncated or malformed.
 */
export function parseIdentity(line: string): ProcessIdentity | undefined {
  const space = line.indexOf(' ');
  const stat = space > 0 ? parseStat(line.slice(space + 1)) : undefined;
  return stat && { bootId: line.slice(0, space), pid: stat.pid, startTicks: stat.startTicks };
}

/** Identity file `path` → identity, or undefined when it is absent or torn. */
export function readIdentity(path: string): ProcessIdentity | undefined {
  return parseIdentity(readTextOrEmpty(path));
}

/** True while exactly this process runs (a zombie does not). */
export function isAlive(identity: ProcessIdentity | undefined): boolean {
  if (!identity || identity.bootId !== bootId()) return false;
  const stat = processStat(identity.pid);
  return stat?.startTicks === identity.startTicks && stat.state !== 'Z';
}

export interface ProcessHandle {
  isAlive(): boolean;
  release(): void;
}

/**
 * Receives the first byte of `statm`, which begins with the size of the process. That size is 0
 * once the process has exited.
 */
const size = Buffer.alloc(1);
const ZERO = 0x30;

/** A handle that checks liveness with one system call. Undefined if the process is not running. */
export function openProcessHandle(identity: ProcessIdentity): ProcessHandle | undefined {
  let fd: number;
  try {
    fd = openSync(`/proc/${identity.pid}/statm`, 'r');
  } catch {
    return undefined;
  }
  // An open /proc file keeps referring to the same process even if the pid is reused.
  if (!isAlive(identity)) {
    closeSync(fd);
    return undefined;
  }
  return {
    isAlive() {
      try {
        return readSync(fd, size, 0, 1, 0) === 1 && size[0] !== ZERO;
      } catch {
        return false;
      }
    },
    release: () => closeSync(fd),
  };
}

/** The identity of this very process. Throws OrdinalError `ORD_NEEDS_LINUX` without /proc. */
export function ownIdentity(): ProcessIdentity {
  const identity = parseIdentity(`${bootId()} ${readTextOrEmpty('/proc/self/stat')}`);
  if (identity) return identity;
  throw needsLinuxError();
}

export function needsLinuxError(): OrdinalError {
  return new OrdinalError('ORD_NEEDS_LINUX', 'pods and their images need Linux', {
    action: 'start a cluster in a container engine first: `ordinal up --detach`',
  });
}

/** Parses /proc/PID/stat. Undefined if there is no such process. */
export function processStat(pid: number): ProcessStat | undefined {
  return parseStat(readTextOrEmpty(`/proc/${pid}/stat`));
}

/** Resident memory of `pid` in bytes; 0 when there is no such process. */
export function residentBytes(pid: number): number {
  const kibibytes = /^VmRSS:\s+(\d+)/m.exec(readTextOrEmpty(`/proc/${pid}/status`))?.[1];
  return Number(kibibytes ?? 0) * 1024;
}

/** All process ids visible in /proc. */
export function allPids(): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** Ids of all descendants of `pid`, itself excepted. */
export function descendantPids(pid: number): number[] {
  const children = new Map<number, number[]>();
  for (const candidate of allPids()) {
    const parent = processStat(candidate)?.parentPid;
    if (parent !== undefined) children.set(parent, [...(children.get(parent) ?? []), candidate]);
  }
  const found: number[] = [];
  const queue = [pid];
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    const direct = children.get(next) ?? [];
    found.push(...direct);
    queue.push(...direct);
  }
  return found;
}

/** Sends `signal`; false when the process is gone already. */
export function sendSignal(pid: number, signal: NodeJS.Signals | number): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** Whether both paths name the same file. Undefined if either cannot be read. */
export function isSameFile(left: string, right: string): boolean | undefined {
  try {
    const one = statSync(left);
    const other = statSync(right);
    return one.dev === other.dev && one.ino === other.ino;
  } catch {
    return undefined;
  }
}

let ownBootId: string | undefined;

/** The kernel's boot ID, which changes with every boot. */
export function bootId(): string {
  return (ownBootId ??= readTextOrEmpty('/proc/sys/kernel/random/boot_id').trim());
}

function parseStat(text: string): ProcessStat | undefined {
  // The command name in parentheses may itself hold spaces and parentheses: count from its end.
  const end = text.lastIndexOf(')');
  const fields = text.slice(end + 2).split(' ');
  const number = (statField: number) => Number(fields[statField - 3]);
  if (end < 0 || fields.length < 22) return undefined;
  const pid = Number.parseInt(text, 10);
  return {
    pid,
    state: fields[0] ?? '',
    parentPid: number(4),
    terminal: terminalNumber(number(7)),
    cpuTicks: number(14) + number(15) + number(16) + number(17),
    startTicks: number(22),
  };
}

function terminalNumber(device: number): number | undefined {
  const major = (device >> 8) & 0xfff;
  // 136 to 143 are the majors of pseudo terminals.
  if (major < 136 || major > 143) return undefined;
  return (device & 0xff) | ((device >> 12) & 0xfff00);
}
