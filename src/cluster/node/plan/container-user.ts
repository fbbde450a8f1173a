// Which user a container runs as.
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { ConfigError } from './environment.ts';
import { podLogName } from './pod-snapshot.ts';

export interface UserDefaults {
  /** The UID to use if the pod has no `runAsUser`. */
  readonly uid: number;
  readonly gid?: number;
  /** The image's user name, if the image specifies its user by name instead of by UID. */
  readonly name?: string | undefined;
  /** Primary group of a user, by the image's passwd file; 0 if it has none. */
  groupOf(uid: number): number;
  /** Memberships by the image's group file; absent: none. */
  groupsOf?(uid: number): readonly number[];
}

export interface ContainerUser {
  readonly uid: number;
  readonly gid: number;
  readonly supplementalGroups: readonly number[];
}

/** Throws ConfigError if `runAsNonRoot` forbids the user. */
export function containerUser(
  pod: Pod,
  container: Container,
  defaults: UserDefaults,
): ContainerUser {
  const podContext = pod.spec?.securityContext ?? {};
  const context = container.securityContext ?? {};
  const asked = context.runAsUser ?? podContext.runAsUser;
  const uid = asked ?? defaults.uid;
  if ((context.runAsNonRoot ?? podContext.runAsNonRoot) === true) {
    const fault = rootFault(asked, defaults);
    const where = `(pod: "${podLogName(pod)}", container: ${container.name})`;
    if (fault !== undefined) throw new ConfigError(`${fault} ${where}`);
  }
  const { fsGroup, supplementalGroups = [], supplementalGroupsPolicy } = podContext;
  const ofImage = supplementalGroupsPolicy === 'Strict' ? [] : defaults.groupsOf?.(uid);
  const given = [...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])];
  const gid = asked === undefined ? (defaults.gid ?? defaults.groupOf(uid)) : defaults.groupOf(uid);
  return {
    uid,
    gid: context.runAsGroup ?? podContext.runAsGroup ?? gid,
    supplementalGroups: [...new Set([...given, ...(ofImage ?? [])])],
  };
}

/** The error message if the container would or might run as root despite `runAsNonRoot`. */
function rootFault(asked: number | undefined, { uid, name }: UserDefaults): string | undefined {
  if (asked === 0) return "container's runAsUser breaks non-root policy";
  if (asked !== undefined) return undefined;
  if (name !== undefined) {
    const doubt = 'cannot verify user is non-root';
    return `container has runAsNonRoot and image has non-numeric user (${name}), ${doubt}`;
  }
  return uid === 0 ? 'container has runAsNonRoot and image will run as root' : undefined;
}

/**
 * The `runAsUser` that all containers share. Undefined if any container lacks it or has a different
 * one.
 */
export function commonRunAsUser({ spec }: Pod): number | undefined {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = spec ?? {};
  const all = [...initContainers, ...containers, ...ephemeralContainers];
  const users = all.map(({ securityContext }) => {
    return securityContext?.runAsUser ?? spec?.securityContext?.runAsUser;
  });
  return users.every((user) => user === users[0]) ? users[0] : undefined;
}
