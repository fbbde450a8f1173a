// Runs restic in a helper pod. Credentials and arguments arrive on the standard input of a shell,
// so they are in no object, no log and no file.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import { isOrdinalCluster } from '../../../../core/client/is-ordinal-cluster.ts';
import { repeatIfBroken } from '../../../../core/volume-copy/broken-script.ts';
import {
  outputOf,
  type HelperPodRequirements,
  type Shell,
} from '../../../../core/volume-copy/helper-job.ts';
import type { Streams } from '../../../../core/volume-copy/helper-shell.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { NAMESPACE_ACCESS_NAME, RESTIC_IMAGE, RESTIC_LABELS } from '../../plan/restic-names.ts';
import { FILE_VARIABLES, type ResticVariables } from './file-variables.ts';
import { OUTLIVE_TERM, scriptWaitingForFile } from './gate.ts';
import { credentialsExpiryError, HelperKeys } from './helper-keys.ts';
import { helperVariables, proxyVariables, type HelperAccessRequest } from './helper-variables.ts';
import {
  checkVersion,
  lastErrorsOf,
  lineReader,
  messageOf,
  RESTIC_EXIT,
  stdoutOrThrow,
  untrustedAdviceOf,
  withLockRetries,
} from './outcome.ts';
import type { Repositories } from './repositories.ts';

/** The memory that restic needs grows with the number of files. */
const MEMORY_LIMIT = '2Gi';
/** restic's GOMEMLIMIT. Near this heap size, it collects garbage more often. */
const HEAP_LIMIT = '1GiB';
/**
 * The timeout for checking that the pod can reach the repository. If a NetworkPolicy drops its
 * packets, restic would keep trying for 15 minutes.
 */
const PROBE_SECONDS = 15;
/** Some tunnels to the kubelet cut a stream that has no output for five minutes, despite pings. */
const HEARTBEAT = `while sleep 60 2>/dev/null; do echo >&2; done >/dev/null &
trap "kill $!" EXIT`;
/**
 * The restic commands that may run longer than temporary keys are valid. When repeated, `backup`
 * and `restore` reuse the progress of the first run, but `dump` does not.
 */
const TRANSFERS = ['backup', 'restore', 'dump'];
const RUNS_MAX = 24;
const SYSTEM_PATH = '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin';
const PROGRAMS = ['awk', 'find', 'grep', 'stat', 'sync', 'tail', 'timeout', 'mktemp'];
const CHOOSE_IMAGE = `set ORDINAL_RESTIC_IMAGE to a copy of ${RESTIC_IMAGE}; on the embedded cluster, install restic in /usr/local/bin`;

export const resticHelperRequirements = ({ environment }: Repositories): HelperPodRequirements => ({
  image: environment['ORDINAL_RESTIC_IMAGE'] || undefined,
  defaultImage: RESTIC_IMAGE,
  memoryLimit: MEMORY_LIMIT,
  labels: RESTIC_LABELS,
  account: NAMESPACE_ACCESS_NAME,
});

export interface HelperCall {
  /** The directory in which restic runs. */
  readonly directory?: string;
  /** A path in the pod to which standard output is redirected, instead of being returned. */
  readonly outputTo?: string;
  readonly seconds?: number;
  /** Describes the operation in progress reports. */
  readonly what?: string;
  /**
   * `grep -E` patterns for expected errors. However many of these errors occur, they do not push
   * other errors out of the output.
   */
  readonly expected?: readonly string[];
  /** A script that precedes each run of restic, also one that is repeated. */
  readonly before?: string;
  /** See `runWithDelayedRead`. */
  readonly gate?: string | undefined;
}

export type HelperRestic = (words: readonly string[], call?: HelperCall) => Promise<ExecOutcome>;

/** Runs a script that may be long or secret, and may run more than once. */
export const runScriptInHelper = (shell: Shell, script: string, streams?: Streams) =>
  repeatIfBroken(() =>
    // The braces turn a truncated script into a syntax error, so that no part of it runs.
    shell.exec('eval "$(cat)"', { ...streams, stdin: `{\n${script}\n}` }),
  );

function resticScript(variables: ResticVariables, words: readonly string[], call: HelperCall) {
  const settings = Object.entries(variables).map(([name, value]) => {
    const descriptor = FILE_VARIABLES.indexOf(name) + 5;
    if (descriptor < 5) return `export ${name}=${shellQuote(value)}`;
    return `file=${shellQuote(value)}\nexport ${name}=/dev/fd/${descriptor}\nexec ${descriptor}<<END\n$file\nEND`;
  });
  const limit = call.seconds ? `timeout ${call.seconds} ` : '';
  const output = call.outputTo ? ` >${call.outputTo}` : '';
  const command = `${limit}restic --json ${words.map(shellQuote).join(' ')} 2>"$errors"${output}`;
  const patterns = (call.expected ?? []).map((pattern) => `-e ${shellQuote(pattern)}`);
  const without = (some: readonly string[]) =>
    some.length > 0 ? `grep -Ev ${some.join(' ')} "$errors"` : 'cat "$errors"';
  const report = [
    ...patterns.map(
      (pattern, at) => `${without(patterns.slice(0, at))} | grep -E ${pattern} | tail -n 10`,
    ),
    `${without(patterns)} | tail -n 20`,
  ];
  return `${call.outputTo || call.gate ? HEARTBEAT : ''}
${call.before ?? ''}
${settings.join('\n')}
export RESTIC_CACHE_DIR=/tmp/ordinal-restic-$(id -u) RESTIC_PROGRESS_FPS=0.5 GOMAXPROCS=2 GOMEMLIMIT=${HEAP_LIMIT}
cd ${call.directory ?? '/'} && errors=$(mktemp) || exit
${OUTLIVE_TERM}
${call.gate ? scriptWaitingForFile(call.gate, command) : command}
code=$?; { ${report.join('; ')}; } >&2; rm "$errors"; exit $code`;
}

/**
 * Returns a function that runs restic in the helper pod. When the keys expire, restic is stopped
 * and rerun with new ones, because it would otherwise keep retrying for 15 minutes.
 */
export function helperRestic(shell: Shell, keys: HelperKeys, work: OperationContext): HelperRestic {
  return async (words, call = {}) => {
    const transfer = words.find((word) => TRANSFERS.includes(word));
    for (let runs = 1; ; runs++) {
      const restic = resticWith(shell, await keys.current(), work);
      if (!transfer || keys.remainingMs === Infinity) return await restic(words, call);
      const seconds = Math.max(Math.ceil(keys.remainingMs / 1000), 1);
      const outcome = await restic(words, { ...call, seconds });
      if (outcome.exitCode === 0 || keys.remainingMs > 0) return outcome;
      if (transfer === 'dump' || runs === RUNS_MAX)
        throw credentialsExpiryError('have expired before it had transferred the whole volume');
      await keys.require();
      work.warn('the temporary storage credentials have expired; restic continues with new ones');
    }
  };
}

function resticWith(
  shell: Shell,
  variables: ResticVariables,
  work: OperationContext,
): HelperRestic {
  return async (words, call = {}) => {
    const script = resticScript(variables, words, call);
    const { what } = call;
    // The lock of a killed restic would hold up retention and pruning for half an hour.
    const cleansUp = !words.includes('--no-lock');
    if (what === undefined) return await runScriptInHelper(shell, script, { cleansUp });
    let rest = '';
    const onStdout = lineReader((line) => {
      const message = messageOf(line);
      if (message?.['message_type'] !== 'status') return void (rest = `${line}\n`);
      const bytes = Number(message['bytes_done'] ?? message['bytes_restored'] ?? 0);
      work.onProgress?.({ what, bytes, totalBytes: Number(message['total_bytes']) || undefined });
    });
    try {
      const outcome = await runScriptInHelper(shell, script, { onStdout, cleansUp });
      return { ...outcome, stdout: Buffer.from(rest) };
    } finally {
      work.onProgress?.(undefined);
    }
  };
}

/**
 * Checks that the pod can open the repository, and returns its keys. A pod that `writes` gets
 * a repository if there is none, and waits for a prune to end. Throws OrdinalError `ORD_RESTIC`.
 */
export async function connectHelper(
  repositories: Repositories,
  {
    shell,
    writes,
    ...access
  }: HelperAccessRequest & { readonly shell: Shell; readonly writes: boolean },
  work: OperationContext,
): Promise<HelperKeys> {
  // The pods of the embedded cluster run this machine's programs, but have a PATH of their own.
  const { PATH: own } = repositories.environment;
  const path =
    own && (await isOrdinalCluster(access.client)) ? { PATH: `${SYSTEM_PATH}:${own}` } : {};
  await checkImage(shell, path);
  const { variables, advice } = await helperVariables(repositories, access);
  const keys = new HelperKeys(
    variables,
    async () => (await helperVariables(repositories, access)).variables,
  );
  const hint = () => repositories.hintFor(access.owner, 'namespace');
  Object.assign(keys.settings, path, hint());
  await keys.require();
  if (keys.undatedToken)
    work.warn(
      `${keys.undatedToken} cannot be renewed, and its end is not known`,
      `make sure that it outlasts this command`,
    );
  const restic = helperRestic(shell, keys, work);
  const listing = ['key', 'list', ...(writes ? [] : ['--no-lock'])];
  const probe = () => restic(listing, { seconds: PROBE_SECONDS });
  const isAnswer = ({ exitCode }: ExecOutcome) =>
    [0, RESTIC_EXIT.noRepository, RESTIC_EXIT.locked, RESTIC_EXIT.wrongPassword].includes(exitCode);
  let outcome = await probe();
  if (!isAnswer(outcome)) {
    // Checks the storage from this machine. If it is down for everybody, this call waits until it
    // returns.
    stdoutOrThrow(
      await repositories.main(['cat', 'config', '--no-lock']),
      `reach ${repositories.base}`,
    );
    outcome = await probe();
  }
  // The proxy of this machine comes last, because pods often cannot reach it.
  const proxy = proxyVariables(repositories);
  if (!isAnswer(outcome) && proxy) {
    Object.assign(keys.settings, proxy);
    const proxied = await probe();
    if (isAnswer(proxied)) outcome = proxied;
  }
  const isNew = outcome.exitCode === RESTIC_EXIT.noRepository;
  if (isNew ? writes : outcome.exitCode === RESTIC_EXIT.wrongPassword) {
    await repositories.admit(access.owner, { isNew }).catch(withDepthAdvice(repositories.base));
    outcome = await probe();
  }
  if (outcome.exitCode === RESTIC_EXIT.locked) {
    outcome = await withLockRetries(restic, { ...work, waitMs: timeoutOf(work) })(listing);
    stdoutOrThrow(outcome, 'lock its repository');
  }
  if (outcome.exitCode === 0) {
    repositories.noteKeys(access.owner, outcome.stdout);
    Object.assign(keys.settings, hint());
    return keys;
  }
  const label = Object.entries(RESTIC_LABELS).flat().join('=');
  const message = `a helper pod in namespace ${access.namespace} cannot open ${variables['RESTIC_REPOSITORY']}: ${lastErrorsOf(outcome)}`;
  const action =
    untrustedAdviceOf(outcome) ??
    `if a NetworkPolicy is in the way, allow egress from pods with the label ${label}; if pods know the storage by another address, set ORDINAL_RESTIC_IN_PODS; otherwise ${advice}`;
  throw new OrdinalError('ORD_RESTIC', message, { action });
}

/**
 * Adds advice to an error if the `rest:` location is too deep for rest-server. Such a location is
 * not refused in advance, because it works with other REST servers and behind a proxy that strips a
 * prefix.
 */
const withDepthAdvice = (base: string) => (cause: unknown) => {
  if (!(cause instanceof OrdinalError) || !/^rest:https?:\/\/[^/]+\/[^/]+\/[^/]/.test(base))
    throw cause;
  const action =
    'rest-server allows two path levels, and the volumes need one of them; use a location such as rest:https://HOST/NAME';
  throw new OrdinalError('ORD_RESTIC', cause.message, { action, cause });
};

async function checkImage(shell: Shell, { PATH }: { readonly PATH?: string }): Promise<void> {
  const script = `${PATH ? `PATH=${shellQuote(PATH)}` : ''}
for tool in ${PROGRAMS.join(' ')}; do command -v $tool >/dev/null || printf '%s ' $tool; done
echo; restic version --json 2>/dev/null; exit 0`;
  const [missing = '', version = ''] = (await outputOf(shell, script)).split('\n');
  checkVersion(version, 'the image of the helper pod', CHOOSE_IMAGE);
  if (missing === '') return;
  const message = `the image of the helper pod lacks these programs: ${missing.trim()}`;
  throw new OrdinalError('ORD_RESTIC', message, { action: CHOOSE_IMAGE });
}
