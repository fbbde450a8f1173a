// Detects which sandbox features work by trying each in temporary namespaces. Inferring this from
// versions and settings would be unreliable, because kernels, containers and security profiles all
// differ.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../../../core/base/errors.ts';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import { commandRunner, missingTools, type CommandRunner } from '../command-runner.ts';
import type { RuntimeAbilities } from '../runtime.ts';
import { ownCapabilities } from './capabilities.ts';
import { probeCgroups, type CgroupAbility } from './cgroup.ts';
import type { RootFsMode } from './root-draft.ts';

export interface SandboxAbilities {
  /** Why the sandbox can't be used at all, in one sentence; undefined when it can. */
  readonly refusal: string | undefined;
  /** Works through a user namespace because we are not the machine's root. */
  readonly rootless: boolean;
  /**
   * True if we are already root in a user namespace with many IDs, as in rootless Podman. We then
   * create no new user namespace.
   */
  readonly keepsUsers?: boolean;
  readonly rootLevel: RootFsMode;
  /**
   * Where writable layers are kept. They cannot be on an overlay, such as an outer container's
   * disk.
   */
  readonly changes: 'disk' | 'memory';
  /**
   * With `single`, a container runs as the one UID that it requests, and cannot switch to another.
   */
  readonly userIds: 'all' | 'single' | 'none';
  /** `all`: the cluster namespace maps the full UID range that images expect. */
  readonly ids: 'all' | 'single';
  readonly cgroups: CgroupAbility;
  readonly missingTools: readonly string[];
  readonly runtime: RuntimeAbilities;
}

const REQUIRED_TOOLS = [
  'sh',
  'cat',
  'env',
  'mkfifo',
  'sleep',
  'hostname',
  'ip',
  'unshare',
  'nsenter',
  'setpriv',
  'setsid',
  'mount',
  'umount',
  'pivot_root',
];
const TRIM_TOOL = 'fallocate';

/** The probe steps that the sandbox cannot work without, each with the message for its failure. */
const REQUIRED_STEPS: Readonly<Record<string, string>> = {
  tmpfs: 'mounting is not permitted',
  bridge: 'network bridges are not permitted',
  netns: 'network namespaces are not permitted',
  veth: 'veth devices are not permitted',
  hostname: 'setting a hostname is not permitted',
  proc: 'mounting /proc is not permitted',
  sysfs: 'mounting /sys is not permitted',
  devpts: 'mounting /dev/pts is not permitted',
  device: 'bind-mounting devices is not permitted',
};

/** $1 is a scratch directory. Prints one line "<step> ok" or "<step> <error>" per step. */
const PROBE_SCRIPT = `step() {
name=$1; shift
if error=$("$@" 2>&1); then echo "$name ok"; else echo "$name $error"; false; fi
}
layer() { lower=$1 name=$2 options=$3
mkdir -p "$changes/u$name" "$changes/w$name" "m$name"
mount -t overlay -o "lowerdir=$lower,upperdir=$changes/u$name,workdir=$changes/w$name$options" o "m$name"
}
cd "$1"
changes=.
mkdir p s d m0 m3
: >n
step tmpfs mount -t tmpfs probe /run
step bridge ip link add probe0 type bridge
step netns ip netns add probe
step veth ip link add probe1 type veth peer name eth0 netns probe
step hostname hostname probe
step proc mount -t proc proc p
step sysfs mount -t sysfs sysfs s
step devpts mount -t devpts -o newinstance devpts d
step device mount --bind /dev/null n
step changes layer /usr 1 ,userxattr || changes=/run/changes
step view sh -c 'mkdir /run/e && mount -t overlay -o lowerdir=/run/e:/,ro o m0'
step overlay layer m0 2
step single layer / 3
step directories layer /usr 4 ,userxattr
step vxlan ip link add probe2 type vxlan id 1 dstport 4789 remote 192.0.2.1
step aside sh -c 'tc qdisc add dev probe1 clsact || nft add table netdev probe'
step disk sh -c 'fallocate -l 1M f && mkfs.ext4 -q f && mount -o loop f m3'
step user unshare --user --map-user=1000 --map-group=1000 true
`;

export interface ProbeOptions {
  /**
   * A directory on the file system that will hold containers. The probe tests whether overlays work
   * there.
   */
  readonly scratchDir?: string;
  readonly runner?: CommandRunner;
}

/** Probes what the sandbox can do on this machine, which takes about 20 ms. */
export async function probeSandbox(options: ProbeOptions = {}): Promise<SandboxAbilities> {
  const { scratchDir = tmpdir(), runner = commandRunner() } = options;
  const missing = missingTools([...REQUIRED_TOOLS, TRIM_TOOL]);
  const lacking = REQUIRED_TOOLS.filter((tool) => missing.includes(tool));
  const newUsers = !hasAdminCapabilities();
  // Inside a user namespace (such as the cluster namespace) we have the capabilities only there.
  const rootless = newUsers || !mapsAllUsers();
  if (lacking.length > 0) {
    const refusal = `these programs are not installed: ${lacking.join(', ')}`;
    return abilities({ refusal, rootless, missing, steps: new Map() });
  }
  const steps = await runProbe(runner, { scratchDir, newUsers });
  const found = abilities({ refusal: refusalOf(steps), rootless, missing, steps });
  return { ...found, keepsUsers: rootless && !newUsers && found.ids === 'all' };
}

/**
 * The command that creates a user namespace with the user's subordinate IDs from /etc/subuid. It
 * needs util-linux 2.38 and newuidmap.
 */
const SUBORDINATE = ['unshare', '--user', '--map-root-user', '--map-auto'];
/** The number of IDs that images expect. */
const IDS_MIN = 65_536;

/** Whether the uid_map in `text` has as many IDs as images expect. */
export function hasEnoughUids(text: string): boolean {
  const counts = text.split('\n').map((line) => Number(line.trim().split(/\s+/)[2] ?? 0));
  return counts.reduce((sum, count) => sum + count, 0) >= IDS_MIN;
}

interface Findings {
  readonly refusal: string | undefined;
  readonly rootless: boolean;
  readonly missing: readonly string[];
  /** Step → `ok` or the error. */
  readonly steps: ReadonlyMap<string, string>;
}

async function runProbe(
  runner: CommandRunner,
  { scratchDir, newUsers }: { scratchDir: string; newUsers: boolean },
): Promise<Map<string, string>> {
  mkdirSync(scratchDir, { recursive: true });
  const scratch = mkdtempSync(join(scratchDir, 'probe-'));
  try {
    const user = newUsers ? ['--user', '--map-root-user'] : [];
    const mapped = newUsers
      ? await runner.run([...SUBORDINATE, 'cat', '/proc/self/uid_map'])
      : { stdout: readTextOrEmpty('/proc/self/uid_map'), stderr: '' };
    const spaces = ['--net', '--mount', '--uts', '--ipc', '--pid', '--fork'];
    const script = ['sh', '-c', PROBE_SCRIPT, 'probe', scratch];
    const { stdout, stderr } = await runner.run(['unshare', ...user, ...spaces, ...script]);
    // Overlays leave directories behind that only the namespace's root may enter.
    const remove = `rm -rf ${shellQuote(scratch)}`;
    await runner.run([...(newUsers ? ['unshare', ...user] : []), 'sh', '-c', remove]);
    const lines = stdout.split('\n').filter((line) => line.includes(' '));
    const steps = lines.map((line): [string, string] => {
      const space = line.indexOf(' ');
      return [line.slice(0, space), line.slice(space + 1)];
    });
    if (steps.length === 0) return new Map([['unshare', stderr.trim() || 'refused']]);
    return new Map([...steps, ['ids', hasEnoughUids(mapped.stdout) ? 'ok' : mapped.stderr.trim()]]);
  } catch (error) {
    return new Map([['unshare', errorMessage(error)]]);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function refusalOf(steps: ReadonlyMap<string, string>): string | undefined {
  const refused = steps.get('unshare');
  if (refused !== undefined) return `the kernel does not permit namespaces (${refused})`;
  for (const [step, meaning] of Object.entries(REQUIRED_STEPS)) {
    const result = steps.get(step) ?? 'not reached';
    if (result !== 'ok') return `${meaning} (${result})`;
  }
  return undefined;
}

function abilities({ refusal, rootless, missing, steps }: Findings): SandboxAbilities {
  const works = (step: string) => steps.get(step) === 'ok';
  const cgroups = probeCgroups();
  const rootLevel = rootLevelOf(rootless, works);
  const userIds = !rootless ? 'all' : works('user') ? 'single' : 'none';
  const ids = works('ids') ? 'all' : 'single';
  const facts = {
    refusal,
    rootless,
    rootLevel,
    changes: works('changes') || rootLevel === 'read-only' ? 'disk' : 'memory',
    userIds,
    ids,
    cgroups,
    missingTools: missing,
  } as const;
  const hasEgress = works('vxlan') && works('aside');
  const runtime: RuntimeAbilities = {
    podAddress: true,
    hostname: true,
    mounts: true,
    volumeSizes: works('disk'),
    pidNamespace: true,
    runAsUser: userIds !== 'none',
    memoryLimit: cgroups.memory !== undefined,
    cpuLimit: cgroups.cpu !== undefined,
    terminal: true,
    ...(ids === 'single' ? { oneUserOnly: ONE_USER_ONLY } : { ownFilesAreRoots: rootless }),
    notes: [
      ...notes(facts),
      ...(hasEgress ? [] : [NO_EGRESS]),
      ...(works('disk') ? [] : [VOLUME_SIZES_NOT_ENFORCED_NOTE]),
    ],
  };
  return { ...facts, runtime };
}

function rootLevelOf(rootless: boolean, works: (step: string) => boolean): RootFsMode {
  if (!rootless && works('overlay')) return 'overlay';
  if (!rootless && works('single')) return 'single-overlay';
  return works('directories') ? 'directories' : 'read-only';
}

const ONE_USER_ONLY =
  'Ordinal runs as a non-root user without subordinate IDs, so a container has a single ' +
  'user and group ID. runAsUser works, but supplementary groups, changing the owner of ' +
  'files, and images that switch from root to another user do not. Subordinate IDs ' +
  'need newuidmap and util-linux 2.38; `ordinal doctor` prints the commands for this machine.';
const NO_EGRESS =
  'Pods cannot reach addresses outside the cluster: egress requires vxlan in the kernel, ' +
  'and tc (from iproute2) or nft.';
/** The note for a false `volumeSizes`. */
export const VOLUME_SIZES_NOT_ENFORCED_NOTE =
  'Volumes can exceed the size of their PVCs: enforcing it requires root, loop devices ' +
  'and mkfs.ext4 (from e2fsprogs).';

function notes(facts: Omit<SandboxAbilities, 'runtime'>): string[] {
  const { rootLevel, changes, userIds, ids, cgroups, missingTools: missing } = facts;
  const lacking = (tools: readonly string[]) => tools.some((tool) => missing.includes(tool));
  const all: [boolean, string][] = [
    [ids === 'single', ONE_USER_ONLY],
    [
      userIds === 'none',
      'Nested user namespaces are not permitted: every container runs as user 0 of the ' +
        'sandbox, which is the user who started the server.',
    ],
    [
      rootLevel === 'read-only',
      "Overlay file systems are not permitted: containers see the host's programs read-only.",
    ],
    [
      changes === 'memory',
      'The data directory is on an overlay file system, such as the root of a container, so ' +
        'files that pods write outside their volumes use memory. To avoid this, put it on a ' +
        'volume of the container engine.',
    ],
    [
      cgroups.memory === undefined,
      'No memory cgroup can be created, so memory limits are not enforced.',
    ],
    [cgroups.cpu === undefined, 'No CPU cgroup can be created, so CPU limits are not enforced.'],
    [
      lacking([TRIM_TOOL]),
      'fallocate is missing, so the raw output of a container uses disk space until the container exits.',
    ],
  ];
  return all.filter(([applies]) => applies).map(([, sentence]) => sentence);
}

function hasAdminCapabilities(): boolean {
  const effective = ownCapabilities();
  return process.geteuid?.() === 0 && effective.has('SYS_ADMIN') && effective.has('NET_ADMIN');
}

function mapsAllUsers(): boolean {
  return /^\s*0\s+0\s+4294967295\s*$/.test(readTextOrEmpty('/proc/self/uid_map'));
}
