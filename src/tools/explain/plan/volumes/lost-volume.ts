// The two ways to bring back a member whose volume is lost.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../../core/api/storage/lost-volume.ts';
import { type Command, kubectl } from '../command.ts';

export interface VolumeRecoveryAdvice {
  readonly opens: string;
  readonly commands: Command[];
}

/**
 * Returns the commands that recover a member whose volume is lost. Undefined unless the PVC belongs
 * to a member of a set.
 */
export function volumeRecoveryAdviceOf(
  pod: Pod,
  claim: PersistentVolumeClaim,
): VolumeRecoveryAdvice | undefined {
  const { kind = '', name = '' } = controllerOf(pod) ?? {};
  const isOfMember = nameOf(claim).endsWith(`-${nameOf(pod)}`);
  if (!['StatefulSet', 'OrdinalSet'].includes(kind) || !isOfMember) return undefined;
  const set = [`${kind.toLowerCase()}/${name}`, '-n', namespaceOf(pod)];
  const ordinal = nameOf(pod).slice(name.length + 1);
  const replace =
    kind === 'OrdinalSet'
      ? [kubectl('annotate', claim, `${REPLACE_VOLUME_ANNOTATION}=true`)]
      : [kubectl('delete', claim, '--wait=false'), kubectl('delete', pod)];
  return {
    opens:
      'restore the member from the backups in SOURCE (first command) or, if it copies its data ' +
      'from its peers, replace it with an empty member:',
    commands: [
      { program: 'ordinal', args: ['restore', 'SOURCE', ...set, '--ordinal', ordinal] },
      ...replace,
    ],
  };
}
