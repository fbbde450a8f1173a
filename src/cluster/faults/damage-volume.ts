// The faults of `ordinal break` that destroy data on a volume. They happen once, and cannot be
// healed, so they are refused on any cluster but an embedded one.
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { isOrdinalCluster } from '../../core/client/is-ordinal-cluster.ts';
import { damageFile } from './damage-file.ts';
import { formatTarget, type FaultTarget } from './inject-faults.ts';
import { replaceVolumes } from './replace-volume.ts';

export interface VolumeDamageFlags {
  readonly empty?: boolean;
  readonly fromSnapshot?: string;
  readonly truncate?: string;
  readonly flipBit?: string;
}

const givenOf = ({ empty, fromSnapshot, truncate, flipBit }: VolumeDamageFlags) =>
  [empty, fromSnapshot, truncate, flipBit].filter(Boolean);

export const asksForVolumeDamage = (flags: VolumeDamageFlags): boolean => givenOf(flags).length > 0;

/**
 * Damages the volume, and returns messages that describe the damage. Throws OrdinalError
 * `ORD_BREAK`.
 */
export async function damageVolume(
  client: Client,
  [target, ...others]: readonly FaultTarget[],
  flags: VolumeDamageFlags & { readonly hasOtherFaults: boolean },
): Promise<string[]> {
  const isAlone = givenOf(flags).length === 1 && !flags.hasOtherFaults && others.length === 0;
  if (!isAlone || target?.resource.kind !== persistentVolumeClaims.kind) {
    const message =
      '--empty, --from-snapshot, --truncate and --flip-bit each take one PVC, and no other fault';
    throw new OrdinalError('ORD_BREAK', message);
  }
  if (!(await isOrdinalCluster(client))) {
    throw new OrdinalError(
      'ORD_BREAK',
      `cannot inject a fault into ${formatTarget(target)}: this is not an embedded cluster`,
    );
  }
  const { namespace = '', name: claim } = target;
  await client.resource(persistentVolumeClaims).get({ namespace, name: claim });
  const file = flags.truncate ?? flags.flipBit;
  if (file === undefined) {
    await replaceVolumes(client, namespace, [{ claim, snapshot: flags.fromSnapshot }]);
    const volume = flags.fromSnapshot
      ? `the data of the snapshot ${flags.fromSnapshot}`
      : 'an empty volume';
    return [`${formatTarget(target)} now has ${volume}, and the pods that used it were deleted`];
  }
  const how = flags.truncate === undefined ? 'flip-bit' : 'truncate';
  const offset = await damageFile(client, { namespace, claim, file, how });
  return [
    `${file} on ${formatTarget(target)} ${how === 'truncate' ? 'now ends' : 'has a flipped bit'} at byte ${offset}`,
    'a running server may notice that only when it starts again; `ordinal break --kill` restarts its pod',
  ];
}
