// Finds the hosts in the `primary_conninfo` with which a standby would start from its stored files.
// That setting may have a password, so only the hosts leave this file.
import { posix } from 'node:path';
import { databasesOfSet } from '../../members/plan/databases-of-set.ts';
import type { CopiedReplica } from '../steps.ts';

const SETTING_FILE = /(^|\/)standby\.signal$|\.conf$/;
/** Before version 12, `recovery.conf` made a server a standby, and had the setting. */
const STANDBY_FILE = /(^|\/)(standby\.signal|recovery\.conf)$/;
const ON_COMMAND_LINE = /(?:\s-c ?|\s--)["']?primary[-_]conninfo=(.*?)(?= -[c-]|$)/gm;
const ASSIGNMENT = /^[ \t]*(\w+)[ \t]*=?[ \t]*(?:'((?:[^'\\\n]|\\.|'')*)'|([^\s#]+))/gm;
/** PostgreSQL's own limit for nested files. */
const INCLUDE_DEPTH_MAX = 10;

export async function primaryHostsOf(copy: CopiedReplica): Promise<string[] | undefined> {
  if (!databasesOfSet(copy.set).some(({ protocol }) => protocol?.name === 'postgres'))
    return undefined;
  const given = [...copy.settings.matchAll(ON_COMMAND_LINE)].at(-1)?.[1];
  const hosts: string[] = [];
  for (const claim of copy.claims) {
    const paths = await copy.listFiles(claim, (path) => SETTING_FILE.test(path));
    const files = { paths, read: (path: string) => copy.readText(claim, path) };
    // A promoted standby keeps the setting, but loses that file.
    for (const mark of paths.filter((path) => STANDBY_FILE.test(path)))
      hosts.push(...hostsIn(given ?? (await storedSetting(mark, files)) ?? ''));
  }
  return [...new Set(hosts)];
}

interface Files {
  readonly paths: readonly string[];
  readonly read: (path: string) => Promise<string>;
}

async function storedSetting(mark: string, files: Files) {
  if (mark.endsWith('.conf')) return await lastSettingIn(mark, files);
  const beside = (name: string) => lastSettingIn(posix.join(posix.dirname(mark), name), files);
  return (await beside('postgresql.auto.conf')) ?? (await beside('postgresql.conf'));
}

/** The last assignment wins, also over those in the files that were included before it. */
async function lastSettingIn(path: string, files: Files, depth = 0): Promise<string | undefined> {
  if (!files.paths.includes(path) || depth > INCLUDE_DEPTH_MAX) return undefined;
  const assignments = [...(await files.read(path)).matchAll(ASSIGNMENT)];
  for (const [, key = '', quoted, bare = ''] of assignments.toReversed()) {
    const value = quoted?.replaceAll(/'(')|\\(.)/g, '$1$2') ?? bare;
    if (/^primary_conninfo$/i.test(key)) return value;
    if (!/^include(_if_exists|_dir)?$/i.test(key)) continue;
    const named = posix.join(posix.dirname(path), value).replace(/\/$/, '');
    const included = files.paths.filter((one) => [one, posix.dirname(one)].includes(named));
    for (const other of included.toSorted().toReversed()) {
      const found = await lastSettingIn(other, files, depth + 1);
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/** A connection string is a URI or a list of keywords. Both may name several hosts. */
function hostsIn(conninfo: string): string[] {
  const inUri = /postgres(?:ql)?:\/\/(?:[^\s/]*@)?([^\s/?'"]*)/.exec(conninfo)?.[1] ?? '';
  const keywords = conninfo.matchAll(/(\w+) *= *(?:'((?:[^'\\]|\\.)*)'|([^\s&"']*))/g);
  const values = new Map([...keywords].map(([, key, quoted, bare]) => [key, quoted ?? bare]));
  const withoutPorts = inUri.replaceAll(/:\d*(?=,|$)|[[\]]/g, '');
  return (values.get('hostaddr') || values.get('host') || withoutPorts)
    .toLowerCase()
    .split(',')
    .filter((host) => /^[\w.:-]+$/.test(host));
}
