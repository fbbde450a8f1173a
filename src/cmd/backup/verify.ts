// `ordinal backup verify`: prints the result of a verification.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import type { RetentionPolicy } from '../../tools/backup/retention/retention.ts';
import {
  type VerifyOptions,
  verifyBackup,
  type MemberResult,
} from '../../tools/backup/verify/verify.ts';
import { printFirstLine } from '../first-line.ts';
import { counted, printJson, printUntrusted as print } from '../print-untrusted.ts';
import { withSource, type SourceOptions } from './source-options.ts';

export type VerifyCommandOptions = SourceOptions &
  RetentionPolicy &
  Pick<VerifyOptions, 'run' | 'withoutIsolation' | 'newNamespace' | 'image'>;

export async function verify(
  from: string,
  set: string | undefined,
  options: VerifyCommandOptions,
): Promise<void> {
  const [cluster, wanted] = [openCluster(options), withSource(from, set, options)];
  printFirstLine('verifying the backup');
  if (options.output === 'json') return printJson(await verifyBackup(cluster, wanted));
  const onMember = ({ member, failure, output }: MemberResult) => {
    const outcome = failure ? `the command failed: ${failure}` : 'the command succeeded';
    print(`${member} is ready${options.run === undefined ? '' : `, and ${outcome}`}\n`);
    if (output.trim() !== '') print(`${output.trimEnd().replaceAll(/^/gm, '  ')}\n`);
  };
  const { backup, members, volumes } = await verifyBackup(cluster, { ...wanted, onMember });
  const restored = `${counted(members.length, 'member')} and ${counted(volumes, 'volume')}`;
  print(`verified ${backup}: ${restored}; the copy was deleted\n`);
}
