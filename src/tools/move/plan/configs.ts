// Compares the Secrets and ConfigMaps of a set's pods between the two clusters. Data that has a new
// password must not return to the Secret with the old one.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type { ConfigMap, Pod, PodSpec } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { annotationOf } from '../../../core/api/ordinal/move-record.ts';
import { commandLine, commandOf } from '../../../core/base/pure/command.ts';

/** The ConfigMaps in which Kubernetes, OpenShift and service meshes publish their own CA. */
const CLUSTER_NAMES =
  /^(kube-root-ca\.crt|openshift-service-ca\.crt|istio-ca-(root-cert|crl)|linkerd-identity-trust-roots)$/;
/** The labels and annotations of tokens, certificates and CA bundles that a cluster issues. */
const CLUSTER_MARKS = [
  /^kubernetes\.io\/service-account\.name$/,
  /^openshift\.io\/internal-registry-auth-token\.service-account$/,
  /^service\.(alpha|beta)\.openshift\.io\/(originating-service-name|inject-cabundle)$/,
  /^config\.openshift\.io\/inject-trusted-cabundle$/,
  /^cert-manager\.io\/certificate-name$/,
  /^trust\.cert-manager\.io\/bundle$/,
];

/**
 * On a moved set: the `versions` of the objects that already differed at its first move, separated
 * by commas.
 */
export const DIFFERED_ANNOTATION = 'ordinal.dev/differed-at-move';

/** Only names and versions are kept, because a digest of a password can be attacked. */
export interface ConfigDifference {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly fields: readonly ('data' | 'binaryData')[];
  /** The object in the target cluster cannot be patched. */
  readonly isImmutable: boolean;
  /** It was applied on the server there, so a patch takes fields away from Helm 4 or Flux. */
  readonly isApplied?: boolean;
  /** The UIDs and resource versions of the two objects, in an order that ignores the direction. */
  readonly versions: string;
  /** It differed at the first move, and has changed in neither cluster since. */
  readonly isKnown?: boolean;
}

interface NamedCluster {
  readonly name: string;
  readonly commandOptions?: readonly string[] | undefined;
}

export function isIssuedByCluster(object: KubernetesObject): boolean {
  const keys = Object.keys({ ...object.metadata.labels, ...object.metadata.annotations });
  if (object.kind === 'ConfigMap' && CLUSTER_NAMES.test(nameOf(object))) return true;
  return keys.some((key) => CLUSTER_MARKS.some((mark) => mark.test(key)));
}

/**
 * The Secrets and ConfigMaps among `objects` that pods with these specs use. No data depends on a
 * pull secret, and each cluster may have its own.
 */
export function configsOfPods(
  specs: readonly (PodSpec | undefined)[],
  objects: readonly KubernetesObject[],
): KubernetesObject[] {
  const references = specs.map((spec) =>
    podReferences({ metadata: {}, spec: { ...spec, imagePullSecrets: undefined } } as Pod),
  );
  return objects.filter((object) =>
    references.some(
      ({ secrets, configMaps }) =>
        (object.kind === 'Secret' && secrets.has(nameOf(object))) ||
        (object.kind === 'ConfigMap' && configMaps.has(nameOf(object))),
    ),
  );
}

export function configDifferenceOf(
  source: KubernetesObject,
  target: KubernetesObject,
): ConfigDifference | undefined {
  if (isIssuedByCluster(source) || isIssuedByCluster(target)) return undefined;
  const [here, there] = [source, target] as [ConfigMap, ConfigMap];
  const fields = (['data', 'binaryData'] as const).filter(
    (field) => !jsonEqual(here[field] ?? {}, there[field] ?? {}),
  );
  if (fields.length === 0) return undefined;
  const place = { kind: source.kind, namespace: namespaceOf(source), name: nameOf(source) };
  const versions = [source, target]
    .map((object) => `${uidOf(object)}@${object.metadata.resourceVersion}`)
    .toSorted()
    .join(' ');
  const isApplied = [source, target].every(({ metadata }) =>
    metadata.managedFields?.some(({ operation }) => operation === 'Apply'),
  );
  const isImmutable = there.immutable === true;
  return { ...place, fields, isImmutable, ...(isApplied && { isApplied }), versions };
}

export const isRecordedOn = (set: KubernetesObject | undefined, { versions }: ConfigDifference) =>
  annotationOf(set, DIFFERED_ANNOTATION)?.split(',').includes(versions) === true;

/** The annotation's value for the set in the target cluster. A return adds nothing to it. */
export function differenceRecordOf(differences: readonly ConfigDifference[], isReturn: boolean) {
  const recorded = differences.filter(({ isKnown }) => isKnown === true || !isReturn);
  return recorded.map(({ versions }) => versions).join(',') || null;
}

/** A clause such as `Secret db differs in b`. */
export function differenceText(differences: readonly ConfigDifference[], target: string): string {
  const titles = differences.map(({ kind, name }) => `${kind} ${name}`).join(', ');
  return `${titles} ${differences.length > 1 ? 'differ' : 'differs'} in ${target}`;
}

/**
 * The lines that copy the content of each object. That passes through a pipe, so it appears neither
 * on the screen nor in the arguments of a process.
 */
export function copyConfigLines(
  differences: readonly ConfigDifference[],
  { from, to }: { readonly from: NamedCluster; readonly to: NamedCluster },
): string {
  const lines = differences.flatMap(({ kind, namespace, name, fields, isImmutable, isApplied }) => {
    const object = [`${kind.toLowerCase()}/${name}`, '-n', namespace];
    const kubectl = ({ commandOptions = [] }: NamedCluster, ...args: string[]) =>
      commandLine(commandOf('kubectl', ...commandOptions, ...args));
    const copy = (paths: readonly string[], ...options: string[]) => {
      const patch = paths.map(
        (path) =>
          String.raw`- op: add{"\n"}  path: /${path}{"\n"}  value: {.${path.replace('/', '.')}}{"\n"}`,
      );
      const read = kubectl(from, 'get', ...object, ...options, '-o', `jsonpath=${patch.join('')}`);
      return `${read} | ${kubectl(to, 'patch', ...object, '--type', 'json', '--patch-file', '/dev/stdin')}`;
    };
    // The field managers need a write of their own, because the one that changes a field gets it.
    // Without them, the next server-side apply of that field would report a conflict.
    const managers = isApplied ? [copy(['metadata/managedFields'], '--show-managed-fields')] : [];
    if (!isImmutable) return [copy(fields), ...managers];
    const read = kubectl(from, 'get', ...object, '-o', 'json');
    // The garbage collector would delete an object whose owners are in the other cluster.
    const orphan = ['--type', 'merge', '-p', '{"metadata":{"ownerReferences":null}}'];
    const strip = kubectl(from, 'patch', '--local', '-f', '-', ...orphan, '-o', 'json');
    const replace = kubectl(to, 'replace', '--force', '-n', namespace, '-f', '-');
    return [`${read} | ${strip} | ${replace}`, ...managers];
  });
  return lines.map((line) => `\n  ${line}`).join('');
}
