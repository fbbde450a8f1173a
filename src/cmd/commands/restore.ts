// Declares the arguments and options of `ordinal restore`.
import { Command, Option } from 'commander';
import type { RestoreCommandOptions } from '../backup/restore.ts';
import {
  addClusterOptions,
  addHelperOptions,
  nonEmpty,
  repeatable,
  wholeNumber,
  outputOption,
} from '../options.ts';
import { outputWritten } from '../print-untrusted.ts';
import {
  SOURCE_HELP,
  BACKUP_SUBJECT_EXAMPLES,
  identityOption,
  allowFailedOption,
  minReadyOption,
  shareCredentialsOption,
  excludeNamespaceOption,
} from './backup-options.ts';

/** The largest ordinal, which is an int32 in Kubernetes. */
const ORDINAL_MAX = 2 ** 31 - 1;

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description(
      'restore missing objects and volumes from a backup, or the data of a running application',
    )
    .argument('[source]', SOURCE_HELP)
    .argument(
      '[set]',
      `one object such as ingress/front or pvc/data, or ${BACKUP_SUBJECT_EXAMPLES} (default: everything in the backup)`,
    );
  addRestoreOptions(addHelperOptions(addClusterOptions(command)));
  command.option(
    '-A, --all-namespaces',
    'restore the whole cluster, even if the newest backup is that of one application',
  );
  command.addOption(shareCredentialsOption());
  command.option('--dry-run', 'show what would be created or overwritten, and change nothing');
  command.addOption(
    new Option(
      '--abort',
      'call off an interrupted restore that has not changed any data; it needs no source',
    ).conflicts('dryRun'),
  );
  return command
    .addOption(outputOption())
    .action(
      async (
        source: string | undefined,
        set: string | undefined,
        options: RestoreCommandOptions & { readonly allNamespaces?: boolean },
      ) => {
        if (source === undefined && !options.abort)
          command.error("error: missing required argument 'source'");
        if (options.allNamespaces && set !== undefined)
          command.error(`error: --all-namespaces cannot be used with ${set}`);
        if (!options.inPlace && command.getOptionValueSource('minReady') === 'cli') {
          const { warn } = await import('../until-interrupted.ts');
          warn('warning: --min-ready has no effect on a restore that is not in place');
        }
        const run = options.abort
          ? (await import('../backup/abort.ts')).abort
          : (await import('../backup/restore.ts')).restoreFrom;
        const { explainForbidden } = await import('../forbidden.ts');
        await run(source ?? '', set, options).catch(explainForbidden);
        await outputWritten();
        process.exit();
      },
    );
}

function addRestoreOptions(command: Command): void {
  command
    .option(
      '--in-place',
      'stop the pods of the running application, replace their data, and start them; with --new-namespace or --new-name, do that to that copy',
    )
    .option(
      '--suspend',
      'suspend Flux, Argo CD or an operator if the restore needs that, and resume it afterwards',
    )
    .option(
      '--previous-to <target>',
      'the folder or bucket for the data that --in-place or --ordinal replaces (default: the source)',
      nonEmpty,
    )
    .option(
      '--keep-previous',
      'never let retention delete the replaced data (default: it may after seven days)',
    )
    .addOption(
      new Option(
        '--discard-previous',
        'do not store the replaced data, so that the restore cannot be undone',
      ).conflicts(['previousTo', 'keepPrevious']),
    )
    .addOption(
      new Option(
        '--ordinal <n>',
        'replace the data of this member only, on new volumes if its own are lost',
      ).argParser(wholeNumber(ORDINAL_MAX)),
    )
    .option(
      '--new-name <name>',
      'give a PVC, or a set and the objects named after it, another name',
    )
    .option(
      '--storage-class <[old=]new>',
      'create the PVCs of the class old, or all PVCs, with the class new; can be repeated',
      repeatable,
    )
    .addOption(excludeNamespaceOption('do not restore this namespace'))
    .option(
      '--exclude-kind <kind>',
      'do not restore objects of this kind, such as CronJob or certificates.cert-manager.io; can be repeated',
      repeatable,
    )
    .addOption(identityOption())
    .option('--new-namespace <name>', 'restore into this namespace, as a copy; -n names the source')
    .option(
      '--isolated',
      'with --new-namespace, cut the copy off from the original: block its network, suspend its CronJobs, and leave out its Ingresses',
    )
    .option(
      '--may-reach-original',
      "restore even if the result can write to the original's files or connect to it, and keep its routes and schedules",
    )
    .option(
      '--allow-data-loss',
      'do not ask before a restore that may lose data, such as that of a copy over its original',
    )
    .option(
      '--ignore-placement',
      'fill volumes on any node, even if the members cannot be scheduled there',
    )
    .addOption(allowFailedOption())
    .addOption(minReadyOption('with --in-place, '));
}
