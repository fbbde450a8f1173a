// Compares a restored cluster with its original. It uses nothing of src/tools/backup: what may
// differ is written down here, from the user's point of view.
import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { canonicalJson } from '../../../src/core/api/meta/canonical-json.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../src/core/api/meta/object.ts';
import type { DrawnSet } from './random-cluster.ts';
import { pluralOf, type Address, type Site } from './site.ts';
import { describeVolume } from './volume-files.ts';

export interface Difference {
  readonly text: string;
  /** A report explains the difference if it matches one of these. */
  readonly subjects: readonly RegExp[];
}

export interface Comparison {
  readonly source: Site;
  readonly target: Site;
  readonly objects: readonly Address[];
  readonly sets: readonly DrawnSet[];
}

/** Each cluster chooses these itself. */
const ASSIGNED: Readonly<Record<string, readonly string[]>> = {
  Service: ['clusterIPs'],
  PersistentVolumeClaim: ['volumeName'],
  Pod: ['nodeName', 'ephemeralContainers'],
};
const CLUSTER_ANNOTATIONS =
  /^(pv|volume(\.beta)?|deployment)\.kubernetes\.io\/|service-account\.uid$/;
/** The field managers that the generator uses. */
const USERS = ['helm', 'kubectl', 'editor'];

const word = (text: string) => new RegExp(`(^| )${text.replaceAll('.', '\\.')}([ ,.:]|$)`);
export const titleOf = (object: Address) => `${object.kind} ${keyOf(object)}`;

/** A report names an object, or its whole kind. */
const subjectsOf = (object: Address) => [word(titleOf(object)), word(pluralOf(object.kind))];
export const dataSubject = (claim: Address) => word(`data of PVC ${keyOf(claim)}`);

export async function differences(comparison: Comparison): Promise<Difference[]> {
  const found: Difference[] = [];
  for (const object of comparison.objects) found.push(...(await ofObject(comparison, object)));
  for (const set of comparison.sets) found.push(...ofMembers(comparison, set));
  return [...found, ...(await ofOtherPods(comparison))];
}

async function ofObject(
  { source, target, sets }: Comparison,
  address: Address,
): Promise<Difference[]> {
  const [original, copy] = await Promise.all([source.get(address), target.get(address)]);
  const title = titleOf(address);
  if (!original) return [{ text: `${title} has vanished from the source`, subjects: [] }];
  const left = sets.find(({ needs, isLeftBehind }) => isLeftBehind && needs.includes(address));
  const isClaim = address.kind === 'PersistentVolumeClaim';
  const ofLeftSet = left && (isClaim || address.kind === left.set.kind);
  if (ofLeftSet && copy) return [{ text: `${title} is restored with stale data`, subjects: [] }];
  const subjects = ofLeftSet ? [word(titleOf(left.set))] : subjectsOf(address);
  if (!copy) return [{ text: `${title} is missing`, subjects }];
  const found: Difference[] = [];
  const before = essenceOf(original);
  const after = essenceOf(copy);
  for (const part of ['content', 'owners', 'managers'] as const) {
    if (isDeepStrictEqual(before[part], after[part])) continue;
    const text = `${title} had the ${part} ${canonicalJson(before[part])}, and has ${canonicalJson(after[part])}`;
    found.push({ text, subjects: excusesFor(part, original, sets) });
  }
  if (isClaim && !(await haveSameFiles({ source, target }, address))) {
    found.push({ text: `${title} has other files`, subjects: [dataSubject(address)] });
  }
  return found;
}

function excusesFor(part: string, original: KubernetesObject, sets: readonly DrawnSet[]): RegExp[] {
  const { ownerReferences = [], namespace } = original.metadata;
  const { volumeName } = (original as { spec?: { volumeName?: string } }).spec ?? {};
  // The user has replaced a PVC whose data was missing.
  const ofClaim = volumeName ? [dataSubject(original)] : [];
  if (part !== 'owners')
    return [...ofClaim, ...(volumeName ? [word(`PersistentVolume ${volumeName}`)] : [])];
  const owners = ownerReferences.flatMap(({ apiVersion, kind, name }) => {
    const left = sets.filter(
      (set) => set.isLeftBehind && set.needs.some((need) => nameOf(need) === name),
    );
    const places = [{ name }, { name, namespace }].map((metadata) => ({
      apiVersion,
      kind,
      metadata,
    }));
    return [
      ...places.flatMap(subjectsOf),
      ...places.map(dataSubject),
      ...left.map(({ set }) => word(titleOf(set))),
    ];
  });
  return [...ofClaim, ...owners];
}

function essenceOf(object: KubernetesObject) {
  const {
    metadata,
    status: _status,
    ...rest
  } = JSON.parse(JSON.stringify(object)) as Pod & {
    type?: string;
    data?: Record<string, string>;
    spec: Record<string, unknown>;
  };
  for (const field of ASSIGNED[rest.kind] ?? []) delete rest.spec[field];
  if (rest.spec?.['claimRef']) rest.spec['claimRef'] = keyOf({ metadata: rest.spec['claimRef'] });
  if (rest.kind === 'Service' && rest.spec['clusterIP'] !== 'None') delete rest.spec['clusterIP'];
  if (rest.type === 'kubernetes.io/service-account-token') {
    rest.data = {
      fields: Object.keys(rest.data ?? {})
        .toSorted()
        .join(),
    };
  }
  const isUsers = ([key]: [string, string]) =>
    !CLUSTER_ANNOTATIONS.test(key) && !/^ordinal\.dev\/restored-(from|uid)$/.test(key);
  const annotations = Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(isUsers),
  );
  const managers = (metadata.managedFields ?? []).map(({ manager = '' }) => manager);
  // The cluster itself creates these, so a restore only adds to them.
  const isPrecreated = nameOf(object) === 'default';
  return {
    content: { ...rest, labels: metadata.labels ?? {}, annotations },
    owners: (metadata.ownerReferences ?? []).map(({ uid: _uid, ...owner }) => owner),
    managers: isPrecreated ? [] : USERS.filter((user) => managers.includes(user)),
  };
}

export async function haveSameFiles(
  { source, target }: Pick<Comparison, 'source' | 'target'>,
  claim: Pick<Address, 'metadata'>,
): Promise<boolean> {
  const filesIn = async (site: Site) =>
    describeVolume(await site.directoryOf(namespaceOf(claim), nameOf(claim)));
  return isDeepStrictEqual(await filesIn(source), await filesIn(target));
}

function ofMembers({ source, target }: Comparison, { set, members, isLeftBehind }: DrawnSet) {
  return (isLeftBehind ? [] : members).flatMap((member): Difference[] => {
    const key = `${namespaceOf(set)}/${member}`;
    const [before, after] = [source, target].map((site) =>
      site.pods.find((pod) => keyOf(pod) === key),
    );
    if (after?.status?.phase !== 'Running') return [{ text: `${key} does not run`, subjects: [] }];
    const [was, is] = [before, after].map((pod) => pod?.spec?.containers[0]?.image);
    const subjects = [new RegExp(`${titleOf(set)}: (.* )?${member}[ ,]`)];
    return was === is ? [] : [{ text: `${key} ran ${was}, and runs ${is}`, subjects }];
  });
}

/** No pod may be stuck, and the volume of a generic ephemeral volume must be a new one. */
async function ofOtherPods({ target }: Comparison): Promise<Difference[]> {
  const texts = target.pods
    .filter(({ status }) => status?.phase !== 'Running')
    .map((pod) => `${keyOf(pod)} does not run: ${pod.status?.conditions?.[0]?.message}`);
  for (const pod of target.pods.filter((candidate) => nameOf(candidate) === 'aid')) {
    const files = describeVolume(await target.directoryOf(namespaceOf(pod), 'aid-scratch'));
    if (files.length > 0) texts.push('a generic ephemeral volume has old files');
  }
  return texts.map((text) => ({ text, subjects: [] }));
}

/** What a command has left in a cluster, or has created although the original never had it. */
export async function strays(site: Site, original: ReadonlySet<string>): Promise<string[]> {
  return (await inventory(site)).filter((title) => !original.has(title));
}

export async function inventory(site: Site): Promise<string[]> {
  const kinds = {
    v1: ['PersistentVolumeClaim', 'ConfigMap', 'Secret', 'Service', 'Namespace'],
    'batch/v1': ['Job'],
    'snapshot.storage.k8s.io/v1': ['VolumeSnapshot', 'VolumeSnapshotContent'],
  };
  const lists = Object.entries(kinds).flatMap(([version, names]) =>
    names.map((kind) => site.list(version, kind)),
  );
  const helpers = site.pods.filter((pod) => nameOf(pod).startsWith('ordinal-'));
  return [...(await Promise.all(lists)).flat(), ...helpers].map(titleOf);
}
