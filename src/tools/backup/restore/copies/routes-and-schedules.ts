// Keeps a copy from taking the original's traffic, and from writing to its backup location. Pure.
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { resumeAdvice } from '../../objects/stored-jobs.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { isRoute, routeReach, scheduleReach } from './reach.ts';

/** The field that suspends each kind of schedule. A kind without one, as K8up's, is left out. */
const SWITCHES: Readonly<Record<string, string>> = {
  'batch/CronJob': 'suspend',
  'postgresql.cnpg.io/ScheduledBackup': 'suspend',
  'velero.io/Schedule': 'paused',
  'volsync.backube/ReplicationSource': 'paused',
};

export function withoutRouteOrSchedule(wanted: ObjectToRestore): ObjectToRestore {
  const { object, original = object, skipped } = wanted;
  if (skipped) return wanted;
  const leftOut = (ways: readonly string[], own: string): ObjectToRestore => {
    const reason = `it ${ways.join(', and ')}. Apply one with ${own} of its own in namespace ${namespaceOf(object)}, or repeat this command with --may-reach-original to create it as it is`;
    return { ...wanted, skipped: { by: 'isolation', reason } };
  };
  const hosts = isRoute(object) ? routeReach(object) : [];
  if (hosts.length > 0) return leftOut(hosts, 'a host');
  // A location behind a Service of the namespace has become the copy's own.
  const before = scheduleReach(original, { isCopy: true });
  const ways = scheduleReach(object, { isCopy: true }).filter((way) => before.includes(way));
  if (ways.length === 0) return wanted;
  const field = SWITCHES[groupKindOf(object)];
  if (!field) return leftOut(ways, 'a location');
  const suspended = { ...object, spec: { ...(object as { spec?: object }).spec, [field]: true } };
  const caveat = `it is suspended, because it ${ways.join(', and ')}. Give it a location of its own, and resume it with ${resumeAdvice(object, field)}`;
  return { ...wanted, object: suspended, caveat };
}
