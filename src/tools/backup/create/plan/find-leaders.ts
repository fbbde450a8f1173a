// Recognizes the members that lead an application. Pure.
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { POD_INDEX_LABEL, POD_NAME_LABEL } from '../../../../core/volume-copy/plan/member.ts';
import { isLeaderPod } from './stopping.ts';

export interface MemberPod {
  readonly set: AnySet;
  readonly pod: Pod;
}

/** Such as `role=master`, `spilo-role=primary`, `isMaster=true` and `vault-active=true`. */
const ROLE_LABEL =
  /(role|state)=(standby[-_])?(master|primary|leader)$|(master|primary|leader|active)=true$/i;
const LEADER_WORD = /(^|[-_=])(master|primary|leader|active|rw|writer?)($|[-_ ])/i;
const FOLLOWER_WORD =
  /(^|[-_=])(replicas?|repl|slave|standby|secondary|follower|read|readonly|ro)($|[-_ ])/i;

/**
 * Finds the leaders by the set's `spec.leader.selector`, or else by role labels, or else by a
 * Service that selects a single member.
 */
export function findLeaders(all: readonly MemberPod[], services: readonly Service[]): Pod[] {
  const members = all.filter(({ pod }) => !isTerminating(pod));
  const isDeclared = all.some(({ set }) => set.spec?.leader?.selector);
  const labelled = members.filter(isDeclared ? isSelected : hasRoleLabel).map(({ pod }) => pod);
  if (isDeclared || labelled.length > 0) return labelled;
  const pods = all.map(({ pod }) => pod);
  return behindService(pods, services).filter((pod) => !isTerminating(pod));
}

const isSelected = ({ set, pod }: MemberPod) => isLeaderPod(set, pod);

/**
 * True if the pod has a leader's role label. Labels from the pod template are ignored, because
 * every member has them.
 */
function hasRoleLabel({ set, pod }: MemberPod): boolean {
  const fixed = set.spec?.template.metadata?.labels ?? {};
  return Object.entries(pod.metadata.labels ?? {}).some(
    ([key, value]) => fixed[key] !== value && ROLE_LABEL.test(`${key}=${value}`),
  );
}

function behindService(pods: readonly Pod[], services: readonly Service[]): Pod[] {
  const candidates = services.flatMap((service) => {
    const matchLabels = service.spec?.selector ?? {};
    const selector = selectorFromObject({ matchLabels });
    const [pod, other] = pods.filter(({ metadata }) => matches(selector, metadata.labels));
    // A label that all members have does not identify a role.
    const own = Object.entries(matchLabels).filter(([key, value]) =>
      pods.some(({ metadata }) => metadata.labels?.[key] !== value),
    );
    const words = [nameOf(service), ...own.map(([key, value]) => `${key}=${value}`)].join(' ');
    if (!pod || other || own.length === 0 || FOLLOWER_WORD.test(words)) return [];
    const isByName = own.some(([key]) => [POD_NAME_LABEL, POD_INDEX_LABEL].includes(key));
    return { pod, isTelling: LEADER_WORD.test(words) || !isByName };
  });
  // Services that suggest a leader take precedence, because some applications have a Service for
  // each member.
  const telling = candidates.filter(({ isTelling }) => isTelling);
  const selected = new Set((telling.length > 0 ? telling : candidates).map(({ pod }) => pod));
  return selected.size === 1 ? [...selected] : [];
}

/**
 * True if the former leader has gained a follower's role label. A leader that merely stops only
 * loses its label.
 */
export function hasBecomeFollower(leader: Pod, later: Pod): boolean {
  return Object.entries(later.metadata.labels ?? {}).some(
    ([key, value]) => leader.metadata.labels?.[key] !== value && FOLLOWER_WORD.test(value),
  );
}

/**
 * Returns an ID for one leadership term. A restart of the leader counts as a new term, because the
 * leader was then elected again.
 */
export function leadershipTermOf(leader: Pod): string {
  const statuses = leader.status?.containerStatuses ?? [];
  return `${uidOf(leader)} ${statuses.reduce((sum, status) => sum + status.restartCount, 0)}`;
}
