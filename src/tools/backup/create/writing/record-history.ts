// Adds the volumes of a new backup and the breaks in their history to its description.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { keyOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import type { DescribedBackup } from '../../format/backup-description.ts';
import { type BackupInfo, namespaceScope, timeOfName } from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { inOrderOfTime, overtakenBackup } from '../../format/future-backups.ts';
import { mayLackClaimData } from '../../format/left-out.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { coveredScopes } from '../../objects/named-objects.ts';
import { volumeRecords, type ReadVolumes } from '../../objects/volume-records.ts';
import { findHistoryBreaks, unrecordedBackups } from '../../retention/find-breaks.ts';
import {
  historyBreakText,
  isOnlyOfOtherCluster,
  releaseCommand,
  restoreAdvice,
  SMALLER_HOLD_TEXT,
} from '../../retention/holds.ts';
import { measureLegacyBackups } from '../../retention/read-history.ts';
import { isOnlySmaller } from '../../retention/volume-loss.ts';

interface NewDescription extends Omit<ReadVolumes, 'mayExist'> {
  readonly name: string;
  readonly info: BackupInfo;
  readonly earlier: readonly DescribedBackup[];
}

export async function withHistory(
  place: BackupLocation,
  backup: NewDescription,
): Promise<BackupInfo> {
  const { name, objects } = backup;
  const earlier = inOrderOfTime(backup.earlier, timeOfName(name));
  const listed = { ...backup.info, contains: containedScopes(objects) };
  const volumes = volumeRecords({
    ...backup,
    mayExist: (claim) => mayLackClaimData(listed, claim),
  });
  const info = { ...listed, volumes };
  const createdMs = new Map(
    objects
      .filter(isClaim)
      .map((claim) => [keyOf(claim), Date.parse(claim.metadata.creationTimestamp ?? '')]),
  );
  const unrecorded = await measureLegacyBackups(place, unrecordedBackups({ name, info, earlier }));
  const breaks = findHistoryBreaks({ name, info, earlier, createdMs, unrecorded });
  const takenAfter = overtakenBackup({ name, info }, earlier);
  return { ...info, ...(breaks.length > 0 && { breaks }), ...(takenAfter && { takenAfter }) };
}

const containedScopes = (objects: readonly KubernetesObject[]) =>
  byNamespace(objects.filter(namespaceOf)).flatMap((near) => [
    namespaceScope(namespaceOf(near[0]!)),
    ...coveredScopes(near),
  ]);

/**
 * Warns about breaks in the data's history. A break that affects only some members is reported
 * once, and a total break in every backup until it is settled. Another cluster's data is only
 * mentioned, because that cluster may run beside this one.
 */
export function warnOfHistoryBreaks(
  { name, info, earlier }: Pick<NewDescription, 'name' | 'info' | 'earlier'>,
  { warn }: OperationContext,
): void {
  const { breaks = [] } = info;
  const foreign = breaks.filter((one) => isOnlyOfOtherCluster(one, { all: earlier, info }));
  const others = new Set(foreign.filter(({ after }) => after === name).map(({ before }) => before));
  if (others.size > 0) {
    warn(
      `the location also has backups of another cluster, such as ${abbreviatedList([...others])}. If this cluster is to take over their data, restore from there`,
    );
  }
  for (const historyBreak of breaks.filter((one) => !foreign.includes(one))) {
    if (historyBreak.state !== 'total' && historyBreak.after !== name) continue;
    const outlook = isOnlySmaller(historyBreak)
      ? SMALLER_HOLD_TEXT
      : `${restoreAdvice(historyBreak, { all: earlier, info })}. ${historyBreak.before} is kept until you release it with ${releaseCommand(historyBreak.before, historyBreak)}`;
    warn(`warning: ${historyBreakText(historyBreak, [...earlier, { name, info }])}. ${outlook}`);
  }
}
