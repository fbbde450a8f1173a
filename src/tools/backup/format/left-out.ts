// Finds out which namespaces, applications and PVCs the entries of `leftOut` concern. All versions
// have stored these entries as text, so the text is read. An unknown text concerns everything.
// Pure.
import { namespaceIn, type BackupInfo, type LeftOutItem } from './backup-format.ts';

const OF_OBJECT = /\b(PVC|StatefulSet|OrdinalSet) ([a-z0-9-]+)\/(\S+)( and its PVCs)?$/;
const OF_NAMESPACE = /^all objects of the namespace ([a-z0-9-]+)$/;
/**
 * `API keda.sh/v1`, `secrets`, `roles.rbac.authorization.k8s.io of shop` or `pods outside shop`.
 */
const OF_KIND = /^(?:API ([^/]+)\/\S+|([a-z0-9]+)(?:\.(\S+))?(?: of \S+| outside (\S+))?)$/;
/** The backup of a set or a Deployment reads only these API groups. */
const WORKLOAD_GROUPS =
  /^(|apps|apps\.ordinal\.dev|policy|(networking|rbac\.authorization)\.k8s\.io)$/;
const WORKLOAD_SCOPE = /^[^.]+\.(deployment\.)?[^.]+$/;

function objectOf({ what }: LeftOutItem) {
  const [, kind, namespace, name, withClaims] = OF_OBJECT.exec(what) ?? [];
  if (!namespace || !name) return undefined;
  const claim = kind === 'PVC' ? `${namespace}/${name}` : undefined;
  return { namespace, name, claim, includesClaims: withClaims !== undefined };
}

const wholeNamespaceOf = ({ what }: LeftOutItem) => OF_NAMESPACE.exec(what)?.[1];

function kindOf({ what }: LeftOutItem) {
  const match = OF_KIND.exec(what);
  if (!match) return undefined;
  const [, api, resource, group = '', exceptIn] = match;
  return { group: api ?? group, resource, exceptIn };
}

/** Undefined if a whole kind or API is missing. */
export const namespaceOfLeftOut = (item: LeftOutItem) =>
  item.scopes
    ? namespaceIn(item.scopes[0] ?? '')
    : (objectOf(item)?.namespace ?? wholeNamespaceOf(item));

/**
 * The entries of `leftOut` that concern `scope`. For the scope `all`, these are the entries that
 * belong to no namespace.
 */
export function leftOutFor({ leftOut = [], volumes }: BackupInfo, scope: string): LeftOutItem[] {
  if (scope === 'all') return leftOut.filter((item) => !namespaceOfLeftOut(item));
  const namespace = namespaceIn(scope);
  const isWorkload = WORKLOAD_SCOPE.test(scope);
  return leftOut.filter((item) => {
    if (item.scopes) return item.scopes.includes(scope);
    const object = objectOf(item);
    const kind = kindOf(item);
    if (kind)
      return kind.exceptIn !== namespace && (!isWorkload || WORKLOAD_GROUPS.test(kind.group));
    if (!object) return (wholeNamespaceOf(item) ?? namespace) === namespace;
    if (object.namespace !== namespace) return false;
    if (!object.claim) return !isWorkload || scope === `${namespace}.${object.name}`;
    return volumes?.find(({ claim }) => claim === object.claim)?.scopes.includes(scope) ?? true;
  });
}

/** True if the data of the PVC `shop/data` is missing, incomplete or not from one moment. */
export const isClaimIncomplete = ({ leftOut = [] }: Pick<BackupInfo, 'leftOut'>, claim: string) =>
  leftOut.some((item) => objectOf(item)?.claim === claim);

/** False if the backup has all data of the PVC, or proves that the PVC did not exist. */
export function mayLackClaimData(info: BackupInfo, claim: string): boolean {
  const { leftOut = [], excluded, volumes, contains } = info;
  const namespace = namespaceIn(claim);
  if (isClaimIncomplete(info, claim) || excluded?.includes(namespace)) return true;
  if (leftOut.length === 0 || volumes?.some((record) => record.claim === claim)) return false;
  // In a backup of an earlier version, the PVC's absence is no proof: those versions recorded no
  // break for a deleted PVC if anything was left out.
  if (!contains) return true;
  return leftOut.some((item) => {
    if (item.scopes) return false;
    const object = objectOf(item);
    const kind = kindOf(item);
    if (kind) return kind.resource === 'persistentvolumeclaims' && kind.exceptIn !== namespace;
    if (!object) return (wholeNamespaceOf(item) ?? namespace) === namespace;
    return (
      object.includesClaims && object.namespace === namespace && claim.includes(`-${object.name}-`)
    );
  });
}
