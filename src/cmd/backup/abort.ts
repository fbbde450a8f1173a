// `ordinal restore --abort`: prints what was cancelled, or how to continue.
import { existsSync } from 'node:fs';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { operationContextOf } from '../../core/volume-copy/operation-context.ts';
import {
  finishOrUndoInstructions,
  unfinishedText,
} from '../../tools/backup/plan/unfinished-restore.ts';
import { abortRestores } from '../../tools/backup/restore/abort-restore.ts';
import { requestOf, targetWord } from '../../tools/backup/restore/plan/restore-request.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { announceChange } from '../chosen-cluster.ts';
import { printJson, printUntrusted as print } from '../print-untrusted.ts';
import type { RestoreCommandOptions } from './restore.ts';
import { backupReadOptionsOf } from './source-options.ts';

/**
 * Aborts interrupted restores. Users may append `--abort` to their restore command, so `first` is
 * either the backup location or a set.
 */
export async function abort(
  first: string,
  second: string | undefined,
  options: RestoreCommandOptions,
) {
  const isSet = /^([a-z][a-z0-9.-]*\/)?[a-z0-9][a-z0-9.-]*$/.test(first) && !existsSync(first);
  const { target } = requestOf(options);
  const named = second ?? (isSet ? first : undefined);
  // The command of a copy names the original.
  const set = named === undefined ? target?.name : targetWord(named, target);
  const namespace = target?.namespace ?? options.namespace;
  const cluster = openCluster({ ...options, ...(namespace && { namespace }) });
  announceChange('calling off the restore', cluster);
  const restores = await abortRestores(cluster, set, {
    ...operationContextOf(backupReadOptionsOf(first, set, options)),
    ...(named !== first && { from: first }),
    environment: process.env,
  });
  const results = restores.map((restore) => {
    const aborted = restore.data === 'untouched';
    const steps = (aborted ? [] : finishOrUndoInstructions(restore)).map(stepWriter(options));
    return { backup: restore.backup, aborted, data: restore.data, steps };
  });
  if (options.output === 'json') printJson({ restores: results });
  else
    for (const { backup, aborted, steps } of results) {
      if (aborted)
        print(
          `called off the restore of ${backup}; the application is starting with its data untouched\n`,
        );
      for (const { how, commands } of steps) print(`${[how, ...commands].join('\n  ')}\n`);
    }
  const left = restores.filter(({ data }) => data !== 'untouched');
  if (left.length === 0) return;
  const action = 'it cannot be called off, so take one of the two ways above';
  throw new OrdinalError('ORD_RESTORE_ABORT', terminalLine(left.map(unfinishedText).join('; ')), {
    action,
  });
}
