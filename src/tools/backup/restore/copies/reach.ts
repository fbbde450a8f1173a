// Finds the ways in which the objects of a restore would reach the original application. Pure.
import {
  podTemplateOf,
  containersOf,
  podSpecsOf,
} from '../../../../core/api/core/pod/pod-specs.ts';
import type { Secret } from '../../../../core/api/generated/types.ts';
import { groupKindOf, apiGroupOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { isBelow } from '../../../catalog/plan/data/data-paths.ts';
import { isCustom } from '../../../catalog/plan/judge-recovery.ts';
import { isBlockingAlias } from '../../../databases/blocking-alias.ts';
import { sharedVolumesOf, volumeText, writtenVolumesOf } from '../../objects/shared-volumes.ts';
import { originalsOf } from '../plan/copy-record.ts';
import type { RestoreDecision } from '../plan/decide-restore.ts';
import { BEFORE_NAME } from './setting-lines.ts';

/** A DNS name has at most this many characters. */
const HOST_LENGTH_MAX = 253;
/** The custom resources with which Velero, K8up, CloudNativePG and VolSync schedule backups. */
const SCHEDULE_KINDS = /^(Schedule|ScheduledBackup|ReplicationSource)$/;
const REMOTE_LOCATION = /\b(restic:\w+:|(s3|gs|az):\/\/)[^\s'"]+/;
/** The arguments of the commands of Ordinal that write to a location. */
const OWN_COMMAND =
  /(?:^|ordinal\S* (?:-\S+ (?:[^\s-]\S* )?)*)backup (?:verify |prune )?(?!list )(?:-\S+ (?:\w[\w-]* )?)*([^\s-]\S*)/;

/** True for an object that attracts traffic from outside the cluster. */
export const isRoute = (object: KubernetesObject) =>
  groupKindOf(object) === 'networking.k8s.io/Ingress' ||
  /^gateway\.networking\.(x-)?k8s\.io$/.test(apiGroupOf(object)) ||
  (isCustom(object) &&
    /^(Route|IngressRoute.*|VirtualService|VirtualServer|HTTPProxy)$/.test(object.kind));

/** The volumes of the original that the pods of `copy` can write to. */
export function sharedFilesOf(copy: KubernetesObject, stored: readonly KubernetesObject[]) {
  const isOriginalClaim = (name: string) =>
    stored.some((object) => isClaim(object) && keyOf(object) === `${namespaceOf(copy)}/${name}`);
  const texts = podSpecsOf(copy).flatMap((spec) => [
    ...sharedVolumesOf(spec).map(volumeText),
    ...writtenVolumesOf(spec)
      .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
      .filter(isOriginalClaim)
      .map((name) => `PVC ${name}`),
  ]);
  return [...new Set(texts)];
}

/** What a backup tells about the addresses that lead from a copy to its original. */
interface OriginalNames {
  /** The original's own namespace, and those of its originals if it is a copy itself. */
  readonly namespaces: readonly string[];
  readonly services: readonly string[];
}

export interface ReachContext {
  /** The object as the backup has it. */
  readonly original: KubernetesObject;
  readonly namesIn: (namespace: string) => OriginalNames;
  readonly isCopy: boolean;
  /** The copy is in another cluster, where the original's addresses are its own. */
  readonly keepsNames?: boolean;
  /** True unless the backup is known to be of this cluster. */
  readonly isElsewhere: boolean;
}

/** Predicates that complete a sentence about the object, such as `has the host shop.example`. */
export function waysToReachOriginal(object: KubernetesObject, around: ReachContext): string[] {
  return [...addressReach(object, around), ...otherReach(object, around)];
}

function addressReach(object: KubernetesObject, around: ReachContext): string[] {
  const addresses = around.isCopy && !around.keepsNames ? addressesIn(object, around) : [];
  return addresses.length > 0
    ? [`contains the original's address ${abbreviatedList(addresses)}`]
    : [];
}

function otherReach(object: KubernetesObject, around: ReachContext): string[] {
  // A `hostPath` in another cluster is on another machine.
  const shares = podSpecsOf(object)
    .flatMap(sharedVolumesOf)
    .filter(({ hostPath }) => around.isElsewhere && !hostPath);
  const ways = [...scheduleReach(object, around)];
  if (isRoute(object)) ways.push(...routeReach(object));
  ways.push(
    ...new Set(shares.map((volume) => `can write to the original's ${volumeText(volume)}`)),
  );
  return ways;
}

/**
 * What an existing copy has in common with its original. Both lists have sentences: `shared` about
 * files that the copy can write to, and `reaching` about all other ways.
 */
export function reachOfLiveCopy(
  live: readonly KubernetesObject[],
  stored: readonly KubernetesObject[],
  { origin, keepsNames }: Pick<RestoreDecision, 'origin' | 'keepsNames'>,
) {
  const [original] = stored;
  if (!original) return { shared: [], reaching: [] };
  const namesIn = originalNamesOf(stored);
  const around = { original, namesIn, isCopy: true, isElsewhere: false, keepsNames };
  const filesOf = (object: KubernetesObject) =>
    podSpecsOf(object)
      .flatMap(sharedVolumesOf)
      .filter(({ hostPath }) => !hostPath || origin !== 'other')
      .map(volumeText);
  const files = new Set(stored.flatMap(filesOf));
  const ways = new Set(
    stored.flatMap((object) => otherReach(object, { ...around, isCopy: false })),
  );
  return {
    shared: live.flatMap((object) =>
      [...new Set(filesOf(object))]
        .filter((text) => files.has(text))
        .map((text) => `${titleOf(object)} can write to the original's ${text}`),
    ),
    reaching: live.flatMap((object) =>
      [
        ...addressReach(object, around),
        ...otherReach(object, around).filter((text) => ways.has(text)),
      ].map((text) => `${titleOf(object)} ${text}`),
    ),
  };
}

function textsIn(value: unknown): string[] {
  if (isBlockingAlias(value)) return [];
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
}

const anyOf = (names: readonly string[]) =>
  names.filter((name) => /^[a-z0-9-]+$/.test(name)).join('|');

/** Returns only the host names, because the texts around them may contain passwords. */
function addressesIn(object: KubernetesObject, { original, namesIn }: ReachContext): string[] {
  const { metadata: _metadata, apiVersion: _version, ...content } = object;
  const texts =
    groupKindOf(object) === '/Secret'
      ? textsIn((object as Secret).data).map((text) => Buffer.from(text, 'base64').toString())
      : textsIn(content);
  const { namespaces, services } = namesIn(namespaceOf(original));
  // In the same namespace, the short name of a member's host leads to the original too.
  const isBeside = namespaceOf(object) === namespaceOf(original);
  // Data that returns to an earlier namespace has that namespace's addresses as its own.
  const namespace = anyOf(
    namespaces.filter((candidate) => isBeside || candidate !== namespaceOf(object)),
  );
  const names = anyOf(services);
  const forms = [String.raw`\.(${namespace})\.svc(\.cluster\.local)?\b`];
  if (names)
    forms.push(String.raw`(?:(?<![\w-])|(?<=${BEFORE_NAME}))(${names})\.(${namespace})(?![\w.-])`);
  if (names && isBeside) forms.push(String.raw`-\d+\.(${names})(?![\w.-])`);
  const pattern = new RegExp(forms.join('|'), 'gi');
  const hosts = texts.flatMap((text) =>
    [...text.matchAll(pattern)].map(({ 0: ending, index }) => {
      const before = text.slice(Math.max(0, index - HOST_LENGTH_MAX), index);
      return before.split(new RegExp(`${BEFORE_NAME}|[^a-z0-9.-]`, 'i')).at(-1) + ending;
    }),
  );
  return [...new Set(hosts)];
}

export function scheduleReach(
  object: KubernetesObject,
  { isCopy }: Pick<ReachContext, 'isCopy'>,
): string[] {
  const { suspend, paused } = (object as { spec?: Record<string, unknown> }).spec ?? {};
  if (suspend === true || paused === true) return [];
  if (isCustom(object) && SCHEDULE_KINDS.test(object.kind))
    return ["is a schedule that writes to the same location as the original's"];
  const pod = podTemplateOf(object)?.spec;
  if (groupKindOf(object) !== 'batch/CronJob' || !pod) return [];
  const locations = containersOf(pod).flatMap((container) => {
    const { command = [], args = [], env = [], volumeMounts = [] } = container;
    const line = [...command, ...args].join(' ');
    if (/(^|ordinal\S* )backup list /.test(line)) return [];
    const remote = REMOTE_LOCATION.exec([line, ...env.map(({ value }) => value)].join(' '))?.[0];
    const folder = OWN_COMMAND.exec(line)?.[1];
    if (remote || !folder) return remote ?? [];
    // The PVC of a copy is a copy too, so its folder is another location.
    const isOnPvc = volumeMounts.some(
      ({ name, mountPath }) =>
        isBelow(folder, mountPath) &&
        pod.volumes?.some((volume) => volume.name === name && volume.persistentVolumeClaim),
    );
    return isCopy && isOnPvc && sharedVolumesOf(pod).length === 0 ? [] : folder;
  });
  return [...new Set(locations)].map(
    (location) =>
      `is a schedule that uses the same location as the original's, ${location.replace(/\/\/\S*@/, '//')}`,
  );
}

export function routeReach(object: KubernetesObject): string[] {
  const spec = JSON.stringify((object as { spec?: unknown }).spec ?? {});
  const fields = spec.matchAll(/"(?:hosts?|hostnames?|fqdn)":(\[[^\]]*\]|"[^"]*")|Host\((.*?)\)/g);
  const hosts = [...fields].flatMap(([, value, rule]) => (value ?? rule)?.match(/[\w*.-]+/g) ?? []);
  if (hosts.length > 0) return [`has the original's host ${abbreviatedList([...new Set(hosts)])}`];
  return object.kind === 'Ingress' ? ["takes the original's traffic for any host"] : [];
}

export function originalNamesOf(stored: readonly KubernetesObject[]): ReachContext['namesIn'] {
  const found = new Map<string, { namespaces: string[]; services: string[] }>();
  const namesIn = (namespace: string) =>
    found.get(namespace) ?? { namespaces: [namespace], services: [] };
  for (const object of stored) {
    const names = namesIn(namespaceOf(object));
    found.set(namespaceOf(object), names);
    if (groupKindOf(object) === '/Service') names.services.push(nameOf(object));
    for (const { namespace, isInSameCluster } of isClaim(object) ? originalsOf(object) : [])
      if (isInSameCluster && !names.namespaces.includes(namespace))
        names.namespaces.push(namespace);
  }
  return namesIn;
}
