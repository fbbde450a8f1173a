// The annotations that named seccomp and AppArmor profiles before pods had fields for them.

export const SECCOMP_POD = 'seccomp.security.alpha.kubernetes.io/pod';
/** The annotation prefixes, followed by the container name. */
export const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';
export const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';
/** The prefix of an annotation value that names a profile on the node. */
export const LOCALHOST_PROFILE_PREFIX = 'localhost/';

/** Few pods have these annotations, so their rules ask this before they visit each container. */
export function namesProfiles(annotations: Readonly<Record<string, string>> | undefined): boolean {
  for (const key in annotations) {
    if (key === SECCOMP_POD || key.startsWith(SECCOMP_CONTAINER) || key.startsWith(APP_ARMOR)) {
      return true;
    }
  }
  return false;
}
