// Finds out which namespaces, applications and PVCs the entries of `leftOut` concern. Pure.
import { namespaceIn, type BackupInfo, type LeftOutItem } from './backup-format.ts';
import { subjectOf } from './left-out-subject.ts';

/** The backup of a set or a Deployment reads only these API groups. */
const WORKLOAD_GROUPS =
  /^(|apps|apps\.ordinal\.dev|policy|(networking|rbac\.authorization)\.k8s\.io)$/;
const WORKLOAD_SCOPE = /^[^.]+\.(deployment\.)?[^.]+$/;

function claimOf(item: LeftOutItem): string | undefined {
  const { kind, namespace, name } = subjectOf(item);
  return kind === 'PersistentVolumeClaim' ? `${namespace}/${name}` : undefined;
}

/** Undefined if a whole kind or API is missing. */
export const namespaceOfLeftOut = (item: LeftOutItem) =>
  item.scopes ? namespaceIn(item.scopes[0] ?? '') : subjectOf(item).namespace;

/**
 * The entries of `leftOut` that concern `scope`. For the scope `all`, these are the entries that
 * belong to no namespace.
 */
export function leftOutFor({ leftOut = [], volumes }: BackupInfo, scope: string): LeftOutItem[] {
  if (scope === 'all') return leftOut.filter((item) => !namespaceOfLeftOut(item));
  const wanted = namespaceIn(scope);
  const isWorkload = WORKLOAD_SCOPE.test(scope);
  return leftOut.filter((item) => {
    if (item.scopes) return item.scopes.includes(scope);
    const { namespace = wanted, name, group, exceptIn } = subjectOf(item);
    if (namespace !== wanted || exceptIn === wanted) return false;
    if (group !== undefined) return !isWorkload || WORKLOAD_GROUPS.test(group);
    const claim = claimOf(item);
    if (claim) return volumes?.find((one) => one.claim === claim)?.scopes.includes(scope) ?? true;
    return name === undefined || !isWorkload || scope === `${wanted}.${name}`;
  });
}

/** True if the data of the PVC `shop/data` is missing, incomplete or not from one moment. */
export const isClaimIncomplete = ({ leftOut = [] }: Pick<BackupInfo, 'leftOut'>, claim: string) =>
  leftOut.some((item) => claimOf(item) === claim);

/** False if the backup has all data of the PVC, or proves that the PVC did not exist. */
export function mayLackClaimData(info: BackupInfo, claim: string): boolean {
  const { leftOut = [], excluded, volumes, contains } = info;
  const wanted = namespaceIn(claim);
  if (isClaimIncomplete(info, claim) || excluded?.includes(wanted)) return true;
  if (leftOut.length === 0 || volumes?.some((record) => record.claim === claim)) return false;
  // In a backup of an earlier version, the PVC's absence is no proof: those versions recorded no
  // break for a deleted PVC if anything was left out.
  if (!contains) return true;
  return leftOut.some((item) => {
    const { namespace = wanted, name, part, group, resource, exceptIn } = subjectOf(item);
    if (item.scopes || namespace !== wanted || exceptIn === wanted) return false;
    if (group !== undefined) return resource === 'persistentvolumeclaims';
    return name === undefined || (part === 'claims' && claim.includes(`-${name}-`));
  });
}
