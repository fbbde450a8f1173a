// `ordinal backup prune` and `release`, which need no cluster.
import { OrdinalError } from '../../core/base/errors.ts';
import { countWithNoun } from '../../core/base/pure/text.ts';
import { operationContextOf } from '../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../core/volume-copy/plan/tar-messages.ts';
import { isPattern } from '../../tools/backup/plan/namespace-patterns.ts';
import {
  type PruneBackupsOptions,
  pruneBackups,
} from '../../tools/backup/retention/prune-backups.ts';
import {
  releaseHold,
  releaseNamespaces,
  stillBackedUpText,
} from '../../tools/backup/retention/release-hold.ts';
import { openLocation } from '../../tools/backup/storage/open-location.ts';
import { repairAdvice } from '../../tools/backup/storage/restic/damage-marks.ts';
import { printJson, printUntrusted as print, type OutputOption } from '../print-untrusted.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export async function prune(
  from: string,
  set: string | undefined,
  options: PruneBackupsOptions & OutputOption,
) {
  const work = operationContextOf({ signal: untilInterrupted(), warn });
  const result = await pruneBackups(
    await openLocation(from, process.env, work),
    { ...options, set, source: from },
    work,
  );
  const { dryRun = false } = options;
  if (options.output === 'json') printJson({ dryRun, ...result });
  else {
    const deleted = countWithNoun(result.deleted.length, 'backup');
    const kept = result.kept.length;
    print(
      dryRun
        ? `would delete ${deleted} and keep ${kept}\n`
        : `deleted ${deleted} and kept ${kept}\n`,
    );
    for (const { repository, share, failure } of result.repositories ?? [])
      print(
        `${repository}: ${failure ?? `share ${share} of the data is intact, and unused data is deleted`}\n`,
      );
  }
  const failed = result.repositories?.filter(({ failure }) => failure !== undefined) ?? [];
  if (failed.length > 0) {
    const message = `${abbreviatedList(failed.map(({ repository }) => repository))} could not be checked and pruned`;
    const damaged = failed.find(({ isDamaged }) => isDamaged);
    const action = damaged
      ? repairAdvice(damaged.repository)
      : 'run `restic check` on each of them';
    throw new OrdinalError('ORD_RESTIC', message, { action });
  }
  if (result.refused.length === 0) return;
  const action = 'check the permissions and the object lock of the bucket';
  throw new OrdinalError('ORD_S3', `${abbreviatedList(result.refused)} could not be deleted`, {
    action,
  });
}

export async function releaseHeldBackup(
  from: string,
  _set: unknown,
  { output, namespace }: OutputOption & Pick<PruneBackupsOptions, 'namespace'>,
) {
  const location = await openLocation(from, process.env);
  if (namespace && (location.backup === undefined || isPattern(namespace))) {
    const { backups, namespaces, spared } = await releaseNamespaces(location, namespace);
    if (spared.length > 0) warn(stillBackedUpText(spared));
    if (output === 'json') return printJson({ backups, namespaces, spared });
    return print(
      `released ${countWithNoun(backups.length, 'backup')} for ${abbreviatedList(namespaces)}; --keep may now delete those that no other namespace holds\n`,
    );
  }
  const result = await releaseHold(location, namespace);
  const { released, stillHeldFor } = result;
  if (output === 'json') printJson(result);
  else if (stillHeldFor)
    print(
      `released ${released} for namespace ${namespace}; it is still held for ${abbreviatedList(stillHeldFor)}\n`,
    );
  else print(`released ${released}; --keep may now delete it\n`);
}
