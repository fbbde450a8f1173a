// Builds the commands of a backup and of a restore. Their set need not exist.
import { commandOf } from '../../../core/base/pure/command.ts';
import { safeNameArgument } from '../../explain/plan/command.ts';
import type { DashboardAction, RestoreChoices } from '../action-protocol.ts';
import type { Ref } from '../protocol.ts';
import { demand, type ActionJob } from './job.ts';

export const isAboutBackups = ({ type }: DashboardAction): boolean =>
  ['backup', 'restore', 'restoreInPlace', 'restoreMissing'].includes(type);

export function locationArgument(typed: string): string {
  const value = typed.trim();
  demand(value !== '', 'Enter a file, a directory, or s3://bucket/prefix.');
  demand(!value.startsWith('~'), 'Enter the full path, because ~ is not expanded here.');
  return value.startsWith('-') ? `./${value}` : value;
}

/** A target without a name stands for everything in the backup, or in its namespace. */
export const subjectArguments = ({ kind, namespace, name }: Ref): string[] => [
  ...(name === '' ? [] : [safeNameArgument(`${kind.toLowerCase()}/${name}`)]),
  ...(namespace === '' ? [] : ['-n', safeNameArgument(namespace)]),
];

export function backupJob(action: DashboardAction): ActionJob {
  const { type, target, value = '', options = {} } = action;
  const words = [locationArgument(value), ...subjectArguments(target)];
  if (type === 'backup') {
    return {
      commands: [commandOf('ordinal', 'backup', ...words)],
      note:
        'The backup contains the set, its related objects and the data of its PVCs. A ' +
        'relative path starts in the directory where the dashboard was started.',
      background: {
        title: `Backup of ${target.name} to ${value.trim()}`,
        subject: target,
        location: value.trim(),
      },
    };
  }
  const { flags, note, ...background } = restoreOf(action);
  const command = commandOf('ordinal', 'restore', ...words, ...flags, ...flagsOf(options));
  return { commands: [command], note, background };
}

function restoreOf({ type, target, other = '', options = {} }: DashboardAction) {
  const { name } = target;
  if (type === 'restoreInPlace') {
    const note = `The pods of ${name} are stopped, and their data is replaced. The present data is stored first, so that you can undo this.`;
    return { flags: ['--in-place'], note, title: `Restore of ${name} in place`, subject: target };
  }
  if (type === 'restoreMissing') {
    const note =
      'This creates the objects and volumes that the backup has and the cluster lacks. To replace the data of PVCs that still exist, restore in place.';
    const subject = name === '' ? undefined : target;
    return { flags: [], note, title: `Restore of ${name || 'a backup'}`, subject };
  }
  const copy = other.trim();
  const namespace = options.newNamespace?.trim() || target.namespace;
  const isElsewhere = namespace !== target.namespace;
  demand(
    /^[^-]/.test(copy) && !namespace.startsWith('-'),
    'A name must begin with a letter or a digit.',
  );
  demand(copy !== name || isElsewhere, 'The copy needs a different name from the set.');
  return {
    flags: [
      ...(copy === name ? [] : ['--new-name', copy]),
      ...(isElsewhere ? ['--new-namespace', namespace, '--isolated'] : []),
    ],
    note: `This creates a second set with the data of the backup. ${name} is not changed.`,
    title: `Restore of ${name} as ${copy}`,
    subject: { ...target, namespace, name: copy },
  };
}

function flagsOf(options: RestoreChoices): string[] {
  const path = (flag: string, value = '') =>
    value.trim() === '' ? [] : [`${flag}=${locationArgument(value)}`];
  return [
    ...path('--identity', options.identity),
    ...path('--previous-to', options.previousTo),
    ...(options.suspend ? ['--suspend'] : []),
    ...(options.allowFailed ? ['--allow-failed'] : []),
    ...(options.mayReachOriginal ? ['--may-reach-original'] : []),
  ];
}
