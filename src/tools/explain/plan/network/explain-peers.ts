// Explains members that wait for each other: for their DNS names, which a pod gets only once it is
// ready, or for the one that bootstraps their cluster.
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { applyCommand, kubectl, patchCommand } from '../command.ts';
import { DATABASE_EXPLANATIONS } from '../databases/explanations.ts';
import type { ClusterFacts } from '../facts.ts';
import { probeFailure } from '../pods/failed-probe.ts';
import type { MemberReport, Reason, Step } from '../reason.ts';
import { failedLookupsOf, notesOnWrongNames } from './failed-lookups.ts';

/**
 * Returns a reason if there is evidence that the members use the DNS names of their peers, or if
 * their data holds them. Otherwise it returns only a note, because the names may be in a file
 * that we cannot see. In a container's first minutes, only a failed look-up counts.
 */
export function explainPeerDnsWait(
  { set, pods }: Snapshot,
  members: readonly MemberReport[],
  facts: ClusterFacts,
): { waits: Reason[]; notes: string[] } {
  const wrongNames = notesOnWrongNames(pods, facts);
  if (wrongNames.length > 0) return { waits: [], notes: wrongNames };
  const none = { waits: [], notes: [] };
  const service = facts.services?.find((candidate) => nameOf(candidate) === set.spec?.serviceName);
  if (service?.spec?.clusterIP !== 'None' || members.some(({ state }) => state === 'ready')) {
    return none;
  }
  const obstacles = obstaclesOf(set, service, pods);
  const waits = members.flatMap((member) => member.waits);
  const opens = obstacles.map(({ step }) => step);
  const [bootstrap] = DATABASE_EXPLANATIONS.flatMap(
    ({ whenAllDown }) => whenAllDown?.({ set, pods, opens }, facts) ?? [],
  );
  if (bootstrap) return { waits: [bootstrap], notes: [] };
  const isWaiting = waits.some(
    ({ reason, byItself }) =>
      (reason === 'ProbeFails' && !byItself) || reason === 'InitContainerRuns',
  );
  const names = namePattern(set, service);
  const isLogged =
    waits.some(({ lastLines = [] }) => lastLines.some((line) => names.test(line))) ||
    pods.flatMap((pod) => failedLookupsOf(pod, facts)).some((line) => names.test(line));
  if (obstacles.length === 0 || !(isWaiting || isLogged)) return none;

  const causes = obstacles.map(({ cause }) => cause).join(', and ');
  const message = `if the members wait for each other's DNS names, none can become ready: ${causes}`;
  const usesNames = (pod: Pod) =>
    names.test(`${JSON.stringify(pod.spec)} ${probeFailure(pod, 'readiness', facts)}`);
  const { addresses } = membershipOf(set, []);
  const storesNames = addresses !== undefined && addresses.form !== 'pod-ip';
  if (!isLogged && !storesNames && !pods.some(usesNames)) return { waits: [], notes: [message] };
  return { waits: [{ reason: 'PeersUnresolvable', message, opens, byItself: false }], notes: [] };
}

/**
 * Matches the DNS names of a set's members or Service, such as `db-1.peers`, `db-$i.peers` or
 * `peers.shop.svc`.
 */
function namePattern(set: AnySet, service: Service): RegExp {
  const [own, domain] = [nameOf(set), nameOf(service)].map((name) => name.replaceAll('.', '\\.'));
  return new RegExp(`${own}-[^\\s."]{1,40}\\.${domain}\\b|\\b${domain}\\.[^\\s."]{1,80}\\.svc\\b`);
}

function obstaclesOf(set: AnySet, service: Service, pods: readonly Pod[]) {
  const obstacles: { cause: string; step: Step }[] = [];
  if (service.spec?.publishNotReadyAddresses !== true) {
    obstacles.push({
      cause: `the Service ${nameOf(service)} names only ready pods (it lacks publishNotReadyAddresses)`,
      step: {
        how: 'give DNS names also to pods that are not ready:',
        commands: [patchCommand(service, { spec: { publishNotReadyAddresses: true } })],
      },
    });
  }
  if (set.spec?.podManagementPolicy !== 'Parallel' && pods.length < desiredOrdinals(set).count) {
    obstacles.push({
      cause:
        'a pod is created only when the one before is ready (podManagementPolicy is not Parallel)',
      step: parallelStep(set),
    });
  }
  return obstacles;
}

function parallelStep(set: AnySet): Step {
  if (set.kind === 'OrdinalSet') {
    const commands = [patchCommand(set, { spec: { podManagementPolicy: 'Parallel' } })];
    return { how: 'start all members at once:', commands };
  }
  return {
    how: 'set podManagementPolicy: Parallel in the manifest. That field is immutable, so recreate the set without its pods:',
    commands: [kubectl('delete', set, '--cascade=orphan'), applyCommand(set)],
  };
}
