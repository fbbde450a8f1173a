// The commands that run in a pod before and after its volumes are read: those of the options, and
// those of Velero's annotations. Pure.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { goDurationMs } from '../../../../core/api/meta/go-duration.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { dataContainerOf } from '../../../../core/volume-copy/plan/member.ts';

export interface BackupHooks {
  /** A shell command that runs in each pod before the snapshots of its volumes are taken. */
  readonly before?: string | undefined;
  /** A shell command that runs in each of these pods afterwards, even if the backup fails. */
  readonly after?: string | undefined;
  /** The container in which `before` and `after` run. Default: the first one that mounts a PVC. */
  readonly container?: string | undefined;
  /** Do not run the hooks in Velero's annotations. */
  readonly ignoreHookAnnotations?: boolean | undefined;
}

export interface PodHook {
  readonly command: readonly string[];
  readonly container: string;
  /** The hook's timeout. If undefined, the operation's general timeout applies. */
  readonly timeoutMs: number | undefined;
  readonly mayFail: boolean;
}

/** Velero's default. */
const ANNOTATED_TIMEOUT_MS = 30_000;

const hasOptions = ({ before, after }: BackupHooks) => (before ?? after) !== undefined;

/**
 * Returns why the hooks in the pod's Velero annotations are skipped. Undefined if the hooks run, if
 * there are none, or if the user has turned them off.
 */
export function whySkipped(
  { metadata }: Pod,
  hooks: BackupHooks,
  stopsPods: boolean,
): string | undefined {
  const isHook = (key: string) => key.endsWith('hook.backup.velero.io/command');
  if (hooks.ignoreHookAnnotations || !Object.keys(metadata.annotations ?? {}).some(isHook))
    return undefined;
  if (hasOptions(hooks)) return '--before or --after replaces both';
  return stopsPods
    ? 'the pod is stopped for its copy; if they write a dump, pass that command as --before'
    : undefined;
}

/**
 * Returns the pod's hook for the phase. Either of `--before` and `--after` disables both annotated
 * hooks, because the post hook usually undoes the pre hook. Throws OrdinalError `ORD_BACKUP_HOOK`.
 */
export function hookOf(
  pod: Pod,
  phase: 'before' | 'after',
  hooks: BackupHooks,
): PodHook | undefined {
  const script = hooks[phase];
  if (script === undefined) {
    return hooks.ignoreHookAnnotations || hasOptions(hooks) ? undefined : annotatedHook(pod, phase);
  }
  const container = hooks.container ?? dataContainerOf({ name: '', template: pod })?.name ?? '';
  return { command: ['sh', '-c', script], container, timeoutMs: undefined, mayFail: false };
}

function annotatedHook(pod: Pod, phase: 'before' | 'after'): PodHook | undefined {
  const { annotations = {} } = pod.metadata;
  // Velero reads the annotations without a phase as a hook before the backup.
  const prefix = (phase === 'before' ? ['pre.', ''] : ['post.'])
    .map((start) => `${start}hook.backup.velero.io/`)
    .find((start) => annotations[`${start}command`]);
  if (prefix === undefined) return undefined;
  const command = commandOf(annotations[`${prefix}command`] ?? '');
  if (!command) {
    const message = `the annotation ${prefix}command of pod ${keyOf(pod)} is not a JSON array of strings`;
    const action = 'correct it, or add --ignore-hook-annotations';
    throw new OrdinalError('ORD_BACKUP_HOOK', message, { action });
  }
  return {
    command,
    container: annotations[`${prefix}container`] || (pod.spec?.containers[0]?.name ?? ''),
    timeoutMs: goDurationMs(annotations[`${prefix}timeout`] ?? '') || ANNOTATED_TIMEOUT_MS,
    mayFail: annotations[`${prefix}on-error`] === 'Continue',
  };
}

/** Anything but a JSON array is the name of one program. */
function commandOf(text: string): string[] | undefined {
  if (!text.trimStart().startsWith('[')) return [text];
  try {
    const words = JSON.parse(text) as unknown[];
    return words.length > 0 && words.every((word) => typeof word === 'string') ? words : undefined;
  } catch {
    return undefined;
  }
}
