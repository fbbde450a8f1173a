// Refuses the refresh of a Patroni cluster whose state is in a place that a restore does not reset.
import { titleOf, controllerOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../core/api/meta/status-error.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { endpoints } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../core/base/pure/command.ts';
import { type Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { PATRONI } from '../../catalog/plan/clustering/patroni.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { coordinationRecords } from '../../members/read-coordination-records.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';
import { kubectl, patchCommand } from '../object-commands.ts';
import { type RefreshedSet } from '../steps.ts';
import { isConfigurationRecord, WITHOUT_DATABASE } from './patroni-records.ts';

/** Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function checkPatroni(
  client: Client,
  { live, again, isOfOneClaim }: RefreshedSet,
): Promise<void> {
  if (isOfOneClaim || runningOrdinalsOf(live).length === 0) return;
  const { programs } = memberSettingsOf(live, await readSettingObjects(client, live));
  if (!programs.includes(PATRONI)) return;
  if ((await coordinationRecords(client, [live])).some(isConfigurationRecord)) return;
  const labels = Object.entries(live.spec?.selector.matchLabels ?? {});
  const namespace = namespaceOf(live);
  const labelSelector = labels.map((label) => label.join('=')).join();
  const selected = ['-n', namespace, '-l', labelSelector];
  // Without its own configuration, the copy would take the original's from the data. That can make
  // writes wait for replicas that the copy lacks, or send its WAL to the original's archive.
  const state = await listAll(client.resource(endpoints), { namespace, labelSelector }).catch(
    ignoring(isForbidden),
  );
  const kept = state?.items.find(isConfigurationRecord);
  const exceptKept = kept ? ['--field-selector', `metadata.name!=${nameOf(kept)}`] : [];
  const retain = { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } } };
  const deletes = live.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  const scale = (count: number) => kubectl('scale', live, `--replicas=${count}`);
  const steps = [
    ...(deletes ? [patchCommand(live, retain)] : []),
    scale(0),
    commandOf('kubectl', 'wait', 'pods', ...selected, '--for=delete', '--timeout=10m'),
    commandOf('kubectl', 'delete', 'endpoints', ...selected, ...exceptKept),
    ...(kept ? [patchCommand(kept, WITHOUT_DATABASE)] : []),
    again,
    scale(live.spec?.replicas ?? 1),
  ];
  const message = `cannot refresh ${titleOf(live)}: Patroni has no state in its ConfigMaps, and state elsewhere would not fit the new data`;
  const action = controllerOf(live)
    ? 'delete the copy with its PVCs and Endpoints, and restore it without --in-place'
    : `stop the copy and delete its state first; if that is in etcd, Consul or ZooKeeper, delete the copy's keys there instead of Endpoints, except the key config: ${quoted(...steps)}`;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
}
