// `ordinal backup verify`: prints the result of a verification.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { countWithNoun } from '../../core/base/pure/text.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import type { RetentionPolicy } from '../../tools/backup/retention/retention.ts';
import type { ObservedPod } from '../../tools/backup/verify/plan/server-crash.ts';
import type { MemberResult } from '../../tools/backup/verify/plan/verdict.ts';
import { verifyNextNamespace } from '../../tools/backup/verify/verify-in-turn.ts';
import {
  type VerifyOptions,
  verifyBackup,
  type VerifyResult,
} from '../../tools/backup/verify/verify.ts';
import {
  redact,
  redactLabelledSecrets,
  secretsInContainer,
} from '../../tools/catalog/plan/hide-secrets.ts';
import { announceChange } from '../chosen-cluster.ts';
import { outputWritten, printJson, printUntrusted as print } from '../print-untrusted.ts';
import { warn } from '../until-interrupted.ts';
import { backupReadOptionsOf, type SourceOptions } from './source-options.ts';

const LOG_LINES = 30;

export type VerifyCommandOptions = SourceOptions &
  RetentionPolicy & { readonly allNamespaces?: boolean } & Pick<
    VerifyOptions,
    'run' | 'runIn' | 'withoutIsolation' | 'newNamespace' | 'image' | 'storageClass'
  >;

export async function verify(
  from: string,
  set: string | undefined,
  options: VerifyCommandOptions,
): Promise<void> {
  const cluster = openCluster(options);
  const wanted = backupReadOptionsOf(from, set, options);
  announceChange('verifying the backup', cluster);
  const printing = options.output === 'json' ? { onResult: printJson } : { onMember, onResult };
  try {
    await (options.allNamespaces ? verifyNextNamespace : verifyBackup)(cluster, {
      ...wanted,
      ...printing,
      onLogs,
    });
  } finally {
    await outputWritten();
  }
}

function onMember({ member, exitCode, failure, output }: MemberResult): void {
  const ending = exitCode === undefined ? 'did not finish' : 'failed';
  const outcome = failure === undefined ? 'succeeded' : `${ending}: ${failure}`;
  print(
    `${member} is ready${(exitCode ?? failure) === undefined ? '' : `, and the command ${outcome}`}\n`,
  );
  if (output.trim() !== '') print(`${output.trimEnd().replaceAll(/^/gm, '  ')}\n`);
}

function onResult({ backup, result, members, volumes, notExamined }: VerifyResult): void {
  for (const clause of notExamined) warn(terminalLine(clause));
  const restored = `${countWithNoun(members.length, 'member')} and ${countWithNoun(volumes, 'volume')}`;
  if (result === 'passed') print(`verified ${backup}: ${restored}; the copy was deleted\n`);
  if (result === 'inconclusive' && backup)
    warn(`the verification is inconclusive, and does not count against ${backup}`);
}

function onLogs(pods: readonly ObservedPod[]): void {
  const down = pods.filter(({ pod }) => !isUp(pod));
  for (const { pod, logs } of down.length > 0 ? down : pods) {
    const { initContainers = [], containers = [] } = pod.spec ?? {};
    const secrets = [...initContainers, ...containers].flatMap(secretsInContainer);
    if (Object.keys(logs).length === 0) warn(`no log of ${nameOf(pod)} could be read`);
    for (const [container, log] of Object.entries(logs).filter(([, text]) => text !== '')) {
      const lines = redactLabelledSecrets(redact(log, secrets))
        .split('\n')
        .slice(-LOG_LINES)
        .map(terminalLine);
      // `warn` would take a line of the log for a suggested command.
      const heading = `ordinal: the log of container ${container} in ${nameOf(pod)} ends with:`;
      process.stderr.write(`${[heading, ...lines].join('\n  ')}\n`);
    }
  }
}
