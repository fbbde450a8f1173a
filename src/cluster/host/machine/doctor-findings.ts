// Detects problems of the host, each with its remedy. A check is a function of the collected facts;
// add a new one to the lists at the end.
import { ordinalCommand, quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import type { MachineFacts } from './machine-facts.ts';

export interface Finding {
  readonly problem: string;
  /** The problem without its effect, if that is that pods cannot be sandboxed. */
  readonly cause?: string;
  /** Commands to run, or instructions if no command applies. */
  readonly remedies: readonly string[];
}

type Look = (facts: MachineFacts) => Finding | undefined;

const noSandbox = (cause: string, where = '') => ({
  problem: `${cause}, so pods cannot be sandboxed${where}`,
  cause: cause + where,
});

const refusedByAppArmor: Look = ({ sandbox, isRoot, settings }) => {
  const isOn = settings['kernel.apparmor_restrict_unprivileged_userns'] === '1';
  if (sandbox.refusal === undefined || isRoot || !isOn) return undefined;
  return {
    ...noSandbox('AppArmor denies user namespaces to non-root users'),
    // The profile applies only to Ordinal's programs and this user (apparmor-profile.ts).
    remedies: [`${ordinalCommand('doctor', '--apparmor')} | sudo sh`],
  };
};

/** Settings with which the kernel refuses user namespaces, and what they should be. */
const REFUSING_SETTINGS: Readonly<Record<string, { refuses: string; allow: string }>> = {
  'kernel.unprivileged_userns_clone': { refuses: '0', allow: '1' },
  'user.max_user_namespaces': { refuses: '0', allow: '15000' },
};

const refusedNamespaces: Look = ({ sandbox, isRoot, isContainer, settings }) => {
  if (sandbox.refusal === undefined || isRoot) return undefined;
  const found = Object.entries(REFUSING_SETTINGS).find(
    ([name, { refuses }]) => settings[name] === refuses,
  );
  if (!found) return undefined;
  const [name, { allow }] = found;
  const file = '/etc/sysctl.d/60-ordinal.conf';
  const where = isContainer ? ' (on the machine that runs this container)' : '';
  return {
    ...noSandbox('the kernel denies user namespaces to non-root users', where),
    remedies: [`echo ${name}=${allow} | sudo tee ${file} && sudo sysctl -p ${file}`],
  };
};

/**
 * The `docker run` options that allow sandboxing. They grant less than `--privileged`, which also
 * works and is the only option that Podman needs.
 */
const DOCKER_OPTIONS = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'].map((name) => `--cap-add ${name}`),
  ...['seccomp', 'apparmor', 'systempaths'].map((name) => `--security-opt ${name}=unconfined`),
].join(' ');

const refusedInContainer: Look = ({ sandbox, isContainer, isFiltered }) => {
  // If tools are missing, the probe did not run. Then only an active seccomp filter indicates that
  // the sandbox is refused.
  const isTried = sandbox.missingTools.length === 0 || isFiltered;
  if (sandbox.refusal === undefined || !isContainer || !isTried) return undefined;
  return {
    ...noSandbox('this container is not allowed to create namespaces'),
    remedies: [`docker run ${DOCKER_OPTIONS} …   # or --privileged`],
  };
};

/** Packages as Debian and Ubuntu call them. */
const PACKAGES: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  hostname: 'hostname',
  tar: 'tar',
};
const OTHER_NAMES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  apk: { uidmap: 'shadow-uidmap', 'libc6-dev': 'musl-dev', 'libnss-wrapper': 'nss_wrapper' },
  dnf: {
    iproute2: 'iproute',
    uidmap: 'shadow-utils',
    'libc6-dev': 'glibc-devel',
    'libnss-wrapper': 'nss_wrapper',
  },
  pacman: {
    uidmap: 'shadow',
    hostname: 'inetutils',
    'libc6-dev': 'glibc',
    'libnss-wrapper': 'nss_wrapper',
  },
  zypper: { uidmap: 'shadow', 'libc6-dev': 'glibc-devel', 'libnss-wrapper': 'nss_wrapper' },
};
const INSTALL = {
  apt: 'apt install',
  apk: 'apk add',
  dnf: 'dnf install',
  zypper: 'zypper install',
  pacman: 'pacman -S',
} as const;

function install(
  { packageManager = 'apt', isRoot }: Pick<MachineFacts, 'packageManager' | 'isRoot'>,
  packages: Iterable<string>,
): string {
  const names = [...new Set(packages)].map((name) => OTHER_NAMES[packageManager]?.[name] ?? name);
  return `${isRoot ? '' : 'sudo '}${INSTALL[packageManager]} ${names.join(' ')}`;
}

const missingPrograms: Look = ({ sandbox: { missingTools }, ...facts }) => {
  if (missingTools.length === 0) return undefined;
  return {
    problem: `required programs are missing: ${missingTools.join(', ')}`,
    remedies: [
      install(
        facts,
        missingTools.map((tool) => PACKAGES[tool] ?? 'util-linux'),
      ),
    ],
  };
};

const missingControlGroups: Look = ({ sandbox: { cgroups }, isRoot, hasUnifiedCgroups }) => {
  if (cgroups.memory !== undefined || !hasUnifiedCgroups) return undefined;
  const problem =
    'memory and CPU limits are not enforced because no cgroup is delegated to Ordinal';
  if (isRoot) return { problem, remedies: ['mount /sys/fs/cgroup writable'] };
  const up = ordinalCommand('up');
  return { problem, remedies: [`systemd-run --user --scope -p Delegate=yes ${up}`] };
};

/** Enough subordinate IDs for any image. */
const ID_COUNT = 65_536;

const singleUserId: Look = ({ sandbox, userName, ...ids }) => {
  const { missingIdTools, hasIdRange, freeId, isRoot } = ids;
  const isComplete = missingIdTools.length === 0 && hasIdRange;
  if (isRoot || !sandbox.rootless || sandbox.userIds === 'all' || isComplete) return undefined;
  const range = `${freeId}-${freeId + ID_COUNT - 1}`;
  const ranges = `--add-subuids ${range} --add-subgids ${range}`;
  return {
    problem: `${userName} has no subordinate user IDs for containers`,
    remedies: [
      ...(missingIdTools.length > 0 ? [install(ids, ['uidmap'])] : []),
      ...(hasIdRange ? [] : [`sudo usermod ${ranges} ${quoteForUserShell(userName)}`]),
    ],
  };
};

const missingNft: Look = ({ sandbox, hasNft, ...facts }) => {
  if (hasNft || sandbox.refusal !== undefined) return undefined;
  return {
    problem:
      'Services are slower and NetworkPolicies are not enforced because nft is not installed',
    remedies: [install(facts, ['nftables'])],
  };
};

const missingCompiler: Look = ({ sandbox, hasResolver, hasNssWrapper, ...facts }) => {
  if (hasResolver || sandbox.refusal === undefined) return undefined;
  const compiler = `${install(facts, ['gcc', 'libc6-dev'])}   # then restart the cluster and its pods`;
  const cause = 'there is no working C compiler, so pods that run as plain processes';
  const risk = 'can crash programs with threads';
  if (hasNssWrapper) {
    const problem = `${cause} resolve names with libnss-wrapper, which ${risk}`;
    return { problem, remedies: [compiler] };
  }
  return {
    problem: `${cause} cannot resolve the DNS names of other pods`,
    remedies: [
      compiler,
      `${install(facts, ['libnss-wrapper'])}   # only without a compiler: it ${risk}`,
    ],
  };
};

/**
 * Linux's default limit of inotify instances: enough for a desktop, but not for a cluster's pods as
 * well.
 */
const USUAL_INSTANCES = 128;

const fewWatches: Look = ({ watches: { instancesMax, areUsedUp }, isContainer }) => {
  if (!areUsedUp && instancesMax > USUAL_INSTANCES) return undefined;
  const enough = Math.max(1024, 4 * (Number.isFinite(instancesMax) ? instancesMax : 0));
  const file = '/etc/sysctl.d/61-ordinal.conf';
  const where = isContainer ? ' (raise it on the machine that runs this container)' : '';
  return {
    problem:
      `programs ${areUsedUp ? '' : 'in clusters with many pods '}that watch files fail with "too many open files": ` +
      `fs.inotify.max_user_instances is ${instancesMax}${areUsedUp ? ', and all instances are in use' : ''}${where}`,
    remedies: [
      `echo fs.inotify.max_user_instances=${enough} | sudo tee ${file} && sudo sysctl -p ${file}`,
    ],
  };
};

/** Checks for why pods cannot be sandboxed. The first one that matches gives the explanation. */
const REFUSALS: readonly Look[] = [refusedByAppArmor, refusedNamespaces, refusedInContainer];
const OTHERS: readonly Look[] = [
  missingControlGroups,
  singleUserId,
  missingNft,
  missingCompiler,
  fewWatches,
];

const isFinding = (finding: Finding | undefined) => finding !== undefined;

export function doctorFindings(facts: MachineFacts): Finding[] {
  const refusal = REFUSALS.map((look) => look(facts)).find(isFinding);
  const others = OTHERS.map((look) => look(facts));
  return [refusal, missingPrograms(facts), ...others].filter(isFinding);
}

/** The main reason why pods cannot be sandboxed. */
export function mainFinding(facts: MachineFacts): Finding | undefined {
  return facts.sandbox.refusal === undefined ? undefined : doctorFindings(facts)[0];
}
