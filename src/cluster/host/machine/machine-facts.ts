// The facts that `ordinal doctor` collects in addition to the sandbox probe: host settings that
// explain why the sandbox is refused.
import { existsSync, watch } from 'node:fs';
import { userInfo } from 'node:os';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { missingTools } from '../../node/runtime/command-runner.ts';
import { findNssWrapper } from '../../node/runtime/process/resolver-variables.ts';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { canProvideResolver } from '../resolver/provide-resolver.ts';
import { sandboxSettings } from './sandbox-settings.ts';

const PACKAGE_MANAGERS = ['apt', 'apk', 'dnf', 'zypper', 'pacman'] as const;

export interface MachineFacts {
  readonly sandbox: SandboxAbilities;
  readonly isRoot: boolean;
  readonly userName: string;
  /** Whether this runs in a container, whose settings are specified where it is started. */
  readonly isContainer: boolean;
  /** Some system calls are refused to this process, as in unprivileged containers. */
  readonly isFiltered: boolean;
  /** Kernel settings by sysctl name, omitting those that this kernel lacks. */
  readonly settings: Readonly<Record<string, string>>;
  /** The inotify limits, which all of a user's programs and pods share. */
  readonly watches: {
    /** fs.inotify.max_user_instances */
    readonly instancesMax: number;
    /** Whether no further inotify instance can be created. */
    readonly areUsedUp: boolean;
  };
  readonly packageManager: (typeof PACKAGE_MANAGERS)[number] | undefined;
  readonly hasUnifiedCgroups: boolean;
  /** Whether `nft` is installed, which routes Service traffic in the kernel. */
  readonly hasNft: boolean;
  /** Whether our resolver for plain processes has been built, or a compiler can build it. */
  readonly hasResolver: boolean;
  readonly hasNssWrapper: boolean;
  /** The missing tools among those that give a non-root user subordinate IDs. */
  readonly missingIdTools: readonly string[];
  /** Whether the user has a range of subordinate IDs. */
  readonly hasIdRange: boolean;
  /** The first id that could start a new range. */
  readonly freeId: number;
}

/** The subordinate ID files, with one `user:first id:count` per line. */
const ID_FILES = ['/etc/subuid', '/etc/subgid'];
/** The first subordinate ID that distributions allocate. */
const FIRST_ID = 100_000;

export function readMachineFacts(sandbox: SandboxAbilities): MachineFacts {
  const { username, uid } = userOfProcess();
  return {
    sandbox,
    isRoot: uid === 0,
    userName: username,
    isContainer: ['/.dockerenv', '/run/.containerenv'].some((path) => existsSync(path)),
    isFiltered: /^Seccomp:\s*2$/m.test(readTextOrEmpty('/proc/self/status')),
    settings: sandboxSettings(),
    watches: readWatches(),
    packageManager: PACKAGE_MANAGERS.find((name) => missingTools([name]).length === 0),
    hasUnifiedCgroups: existsSync('/sys/fs/cgroup/cgroup.controllers'),
    hasNft: missingTools(['nft']).length === 0,
    hasResolver: canProvideResolver(),
    hasNssWrapper: findNssWrapper() !== undefined,
    missingIdTools: missingTools(['newuidmap', 'newgidmap']),
    ...readIdRanges(username, uid),
  };
}

function readWatches(): MachineFacts['watches'] {
  const instancesMax = Number(
    readTextOrEmpty('/proc/sys/fs/inotify/max_user_instances') || Infinity,
  );
  try {
    watch('/').close();
    return { instancesMax, areUsedUp: false };
  } catch (error) {
    return { instancesMax, areUsedUp: systemErrorCode(error) === 'EMFILE' };
  }
}

function readIdRanges(userName: string, uid: number) {
  const files = ID_FILES.map((path) =>
    readTextOrEmpty(path)
      .split('\n')
      .map((line) => line.split(':')),
  );
  const ends = files.flat().map(([, first, count]) => Number(first) + Number(count));
  return {
    hasIdRange: files.every((lines) =>
      lines.some(([user]) => user === userName || user === `${uid}`),
    ),
    freeId: Math.max(FIRST_ID, ...ends.filter((end) => Number.isSafeInteger(end))),
  };
}

/**
 * This process's user. The UID stands in for the name if there is none, as can happen in a
 * container.
 */
function userOfProcess(): { username: string; uid: number } {
  const uid = process.getuid?.() ?? -1;
  try {
    return { username: userInfo().username, uid };
  } catch {
    return { username: `${uid}`, uid };
  }
}
