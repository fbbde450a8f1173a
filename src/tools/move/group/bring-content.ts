// Creates the objects of a release or a Deployment that the other cluster lacks.
import { podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { ReleaseMove } from '../../../core/api/ordinal/move-record.ts';
import { isHelmRecord } from '../../backup/objects/helm-release.ts';
import { readSetObjects } from '../../backup/objects/read-objects.ts';
import type { SetName } from '../../backup/objects/set-name.ts';
import { createMissingObjects, createNamespace } from '../bring-objects.ts';
import { compareConfigs } from '../compare-configs.ts';
import { lastHelmRevisionOf, updateHelmHistory } from '../helm-history.ts';
import { warnOfConfigs } from '../move-messages.ts';
import { isWorkload } from '../plan/group/workloads.ts';
import type { MoveCluster } from '../site.ts';
import { readHelmRecords, type SubjectContent } from './read-group.ts';

type Warn = (message: string) => void;

interface Route {
  readonly from: MoveCluster;
  readonly to: MoveCluster;
  readonly name: SetName;
}

/** Without `release`, a set brings Helm's history. */
export async function bringEarlyObjects(
  { to, name }: Route,
  { early }: SubjectContent,
  { release, warn }: { release: ReleaseMove | undefined; warn: Warn },
): Promise<void> {
  await createNamespace(to, name.namespace);
  const records = early.filter(isHelmRecord);
  const recordsThere = records.length > 0 ? await readHelmRecords(to, name) : [];
  const isAhead = lastHelmRevisionOf(recordsThere) > lastHelmRevisionOf(records);
  if (isAhead && release)
    warn(`the Helm release has later revisions in ${to.name}, so its history there is kept`);
  const keepsHistory = !release || release.isInstalledAtTarget || isAhead;
  const objects = early.filter((object) => !(keepsHistory && records.includes(object)));
  const present = await readSetObjects(to.client, { ...name, kind: 'StatefulSet' });
  await createMissingObjects(to, objects, { present, warn });
  if (!keepsHistory) await updateHelmHistory(to, records, recordsThere);
}

export async function warnOfGroupConfigs(
  { from, to }: Route,
  { objects, carrier }: SubjectContent,
  warn: Warn,
): Promise<void> {
  const specs = objects.filter(isWorkload).flatMap(podSpecsOf);
  const differences = await compareConfigs(to, { specs, recorders: [carrier] }, objects);
  warnOfConfigs({ differences, origin: from, target: to }, { warn });
}
