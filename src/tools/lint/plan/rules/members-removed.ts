// Finds scale-downs that take a quorum or a part of the data away.
import type { HorizontalPodAutoscaler } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import { settingsText } from '../../../catalog/plan/data/data-paths.ts';
import type { Workload } from '../../../catalog/plan/data/workload.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import { objectsOfKind, type Application } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { identityOf, listText } from '../object-names.ts';
import { fieldProblems } from '../operated-changes.ts';

export const membersRemoved: Rule = (change) => {
  const scaled = autoscaledIn(change.after);
  const ofSets = [...change.before.workloads].flatMap(([identity, old]) => {
    const next = change.after.workloads.get(identity);
    const isScaled = scaled.has(`${old.namespace}/${nameOf(old.object)}`);
    return (next && !isScaled && problemOf(old, next, change)) || [];
  });
  return [...ofSets, ...fieldProblems(change, ['loses-majority', 'falls'])];
};

const autoscaledIn = (application: Application) =>
  new Set(
    objectsOfKind<HorizontalPodAutoscaler>(application, 'HorizontalPodAutoscaler').map(
      (autoscaler) => `${namespaceOf(autoscaler)}/${autoscaler.spec?.scaleTargetRef.name}`,
    ),
  );

function problemOf(old: Workload, next: Workload, change: Change): Problem | undefined {
  const from = old.replicas;
  const to = next.replicas;
  const specIn = ({ manifests }: Application) =>
    (manifests.get(identityOf(next.object)) as AnySet | undefined)?.spec;
  // If neither manifest sets `replicas`, the cluster keeps its current value.
  const isLeftAlone = [change.applied, change.after].every(
    (application) => typeof specIn(application)?.replicas !== 'number',
  );
  // Scaling to zero only pauses a database, and an OrdinalSet's `leave` hook removes each member
  // properly.
  if (to >= from || to <= 0 || isLeftAlone || specIn(change.after)?.hooks?.leave) return undefined;
  if (!old.disks.some(({ template }) => template)) return undefined;
  const container = old.pod.containers?.find(databaseOf);
  const database = container && databaseOf(container);
  const running = container && { container, workload: old, application: change.before };
  const losesQuorum = to <= from / 2 && database && running && isVoter(running, database);
  const staying = new Set(next.members);
  const removed = listText(old.members.filter((member) => !staying.has(member)));
  const helper = losesQuorum ? leavingHelperOf(running, change) : undefined;
  const effect = losesQuorum
    ? `${database.name} needs ${Math.floor(from / 2) + 1} of its ${from} members for a quorum, so it stops accepting writes${helper ? `, unless ${helper} removes them from the cluster` : ''}.`
    : database?.members?.isSharded
      ? `${database.name} loses the data of which only these members have a copy.`
      : 'The others lose access to their data, and may still count them as members.';
  const advice =
    database?.members?.advice ?? 'Let each member leave the cluster before its pod is deleted.';
  return {
    severity: losesQuorum && !helper ? 'error' : 'warning',
    object: next.object,
    message: `The set shrinks from ${from} members to ${to}, which removes ${removed}. ${effect}`,
    steps: [
      { how: `To upgrade the rest now, keep the number of replicas at ${from}.` },
      { how: advice },
    ],
    losesData: !losesQuorum && database?.members?.isSharded === true,
    scenarios: ['upgrade'],
  };
}

function isVoter(running: ContainerInVersion, { members }: Database): boolean {
  const quorum = members?.quorum;
  return quorum === true || (quorum?.test(settingsText(running)) ?? false);
}

const LEAVING =
  /member.remove|rs\.remove|decommission|forget_cluster_node|remove-peer|voting_config|\bleave\b|pre-?(stop|upgrade)\.sh/i;

/**
 * Names a preStop hook or a Job that may remove the members from the database cluster before they
 * stop.
 */
function leavingHelperOf(running: ContainerInVersion, { after }: Change): string | undefined {
  const preStop = running.container.lifecycle?.preStop;
  const script = `${preStop?.exec?.command?.join(' ')}\n${settingsText(running)}`;
  if (preStop && LEAVING.test(script)) return 'its preStop hook';
  const job = objectsOfKind(after, 'Job').find((object) => LEAVING.test(JSON.stringify(object)));
  return job && `job/${nameOf(job)}`;
}
