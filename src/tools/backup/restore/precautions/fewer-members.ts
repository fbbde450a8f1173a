// Warns when a set now has fewer members than its backup. The data may need all of them, as voters
// or as shards, and a restore does not scale the set.
import { titleOf, controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isStopped, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { dataRecordsOf } from '../../../../core/api/ordinal/data-records.ts';
import { ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import { warningOf } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { liveSet } from '../../../members/live-set.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { restoreArguments } from '../../plan/restore-record.ts';
import { stallNote } from '../in-place/in-place-plan.ts';
import { storedSubject } from '../request/open-backup.ts';
import { restoreRecordFor, type DecidedRestore } from '../request/restore-command.ts';

export async function warnOfFewerMembers(
  client: Client,
  restore: DecidedRestore,
  { warn }: OperationContext,
) {
  const { backup, options } = restore;
  const { subject } = restore.decision.to;
  const objects = subject
    ? subjectObjects(backup.objects, storedSubject(backup, subject))
    : backup.objects;
  for (const stored of objects.filter(isSet)) {
    const live = await liveSet(client, stored);
    const before = stored.spec?.replicas ?? 1;
    const now = live?.spec?.replicas ?? 1;
    if (!live || now >= before || !stored.spec?.volumeClaimTemplates?.length) continue;
    // No warning is needed for this set, because its operator starts all members of the backup
    // before it scales down again.
    if (dataRecordsOf(live)) continue;
    const namespace = namespaceOf(live);
    const set = `${live.kind.toLowerCase()}/${nameOf(live)}`;
    const absent = ordinalsOf(stored)
      .slice(now)
      .map((ordinal) => `${nameOf(live)}-${ordinal}`);
    const record = restoreRecordFor({
      ...restore,
      options: { ...options, set: options.set ?? set },
    });
    const again = commandOf('ordinal', ...restoreArguments(record, namespace));
    const scale = commandOf('kubectl', 'scale', set, `--replicas=${before}`, '-n', namespace);
    const owner = controllerOf(live);
    for (const note of stallNote(live)) warn(note);
    if (now === 0) {
      const start = owner
        ? `give ${owner.kind} ${owner.name} its earlier size`
        : `run ${quoted(scale)}`;
      warn(
        `${titleOf(live)} is scaled to zero, so no pod starts on the restored data`,
        `To start all members afterwards, ${start}`,
      );
      continue;
    }
    const how = owner
      ? `give ${owner.kind} ${owner.name} its earlier size, and run ${quoted(again)}`
      : `run ${quoted(scale, again)}`;
    warn(
      ...warningOf(
        'fewer-members',
        `the backup has ${before} members of ${titleOf(live)}, but the set now has ${now}, so ${abbreviatedList(absent)} will not run. The others may count on them for a quorum or for a part of the data`,
        `To restore all, ${isStopped(live) ? 'start the set, and then ' : ''}${how}`,
      ),
    );
  }
}
