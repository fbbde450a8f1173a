// The version and the APIs of the cluster for which a chart is rendered.
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import { isJsonObject, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { otherResources } from '../../../core/api/other-resources.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { definedKindOf } from '../plan/object-names.ts';
import { inputError, type Capabilities } from './application-source.ts';

export interface ServedKind {
  readonly apiVersion: string;
  /** Empty if only the API version is known. */
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
}

/**
 * Matches the API groups of Kubernetes itself. It excludes the add-ons that the embedded cluster
 * has but a real one may lack.
 */
const OF_KUBERNETES = /^([a-z]*|(?!gateway\.|snapshot\.|metrics\.)[a-z.]+\.k8s\.io)$/;

/** The minor version of Kubernetes from which a kind, or a whole API version, is served. */
const ADDED: Readonly<Record<string, number>> = {
  'networking.k8s.io/v1/Ingress': 19,
  'networking.k8s.io/v1/IngressClass': 19,
  'batch/v1/CronJob': 21,
  'policy/v1': 21,
  'discovery.k8s.io/v1': 21,
  'autoscaling/v2': 23,
  'flowcontrol.apiserver.k8s.io/v1': 29,
  'admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy': 30,
  'admissionregistration.k8s.io/v1/ValidatingAdmissionPolicyBinding': 30,
  'resource.k8s.io/v1': 34,
  'storage.k8s.io/v1/VolumeAttributesClass': 34,
  'admissionregistration.k8s.io/v1/MutatingAdmissionPolicy': 36,
  'admissionregistration.k8s.io/v1/MutatingAdmissionPolicyBinding': 36,
};

/** The APIs that charts still ask for, and the first minor version without them. */
const REMOVED: Readonly<Record<string, number>> = {
  'extensions/v1beta1/Ingress': 22,
  'networking.k8s.io/v1beta1/Ingress': 22,
  'rbac.authorization.k8s.io/v1beta1': 22,
  'apiextensions.k8s.io/v1beta1/CustomResourceDefinition': 22,
  'admissionregistration.k8s.io/v1beta1': 22,
  'batch/v1beta1/CronJob': 25,
  'policy/v1beta1/PodDisruptionBudget': 25,
  'policy/v1beta1/PodSecurityPolicy': 25,
  'autoscaling/v2beta1/HorizontalPodAutoscaler': 25,
  'autoscaling/v2beta2/HorizontalPodAutoscaler': 26,
};

/** What the server answers at `/version`. */
export function serverVersionOf({ kubeVersion = DEFAULT_VERSION }: Capabilities) {
  const [, minor, patch = '.0', suffix = ''] =
    /^v?1\.(\d{1,3})(\.\d+)?([-+][\w.+-]+)?$/.exec(kubeVersion) ?? [];
  if (minor === undefined) {
    throw inputError(`--kube-version ${kubeVersion} is no version of Kubernetes, such as 1.34`);
  }
  return { major: '1', minor, gitVersion: `v1.${minor}${patch}${suffix}` };
}

/** Reads `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
function kindNamed(text: string): ServedKind {
  const [, apiVersion, kind = ''] =
    /^((?:[a-z\d.-]+\/)?[a-z\d.-]+)(?:\/([A-Z]\w*))?$/.exec(text) ?? [];
  if (apiVersion === undefined) {
    throw inputError(`--api-versions ${text} is neither GROUP/VERSION nor GROUP/VERSION/KIND`);
  }
  return { apiVersion, kind, plural: `${kind.toLowerCase()}s`, namespaced: true };
}

export function servedKindsOf(capabilities: Capabilities): ServedKind[] {
  const minor = Number(serverVersionOf(capabilities).minor);
  const current = [...builtinResources, ...otherResources]
    .filter(({ group, version }) => OF_KUBERNETES.test(group) && /^v\d+$/.test(version))
    .map((definition) => ({
      ...definition,
      apiVersion: groupVersion(definition),
      plural: definition.resource,
    }))
    .filter(
      ({ apiVersion, kind }) => minor >= (ADDED[`${apiVersion}/${kind}`] ?? ADDED[apiVersion] ?? 0),
    );
  const old = Object.keys(REMOVED).filter((name) => minor < (REMOVED[name] ?? 0));
  const given = (capabilities.apiVersions ?? []).flatMap((list) => list.split(','));
  return [...current, ...[...old, ...given].map((name) => kindNamed(name.trim()))];
}

/** Empty for an object that is no CRD. */
export function kindsDefinedBy(object: KubernetesObject): ServedKind[] {
  const [group, kind] = definedKindOf(object)?.split('/') ?? [];
  const spec = 'spec' in object ? object.spec : undefined;
  if (kind === undefined || !isJsonObject(spec)) return [];
  const [plural = ''] = (object.metadata.name ?? '').split('.');
  const listed = Array.isArray(spec['versions']) ? spec['versions'].filter(isJsonObject) : [];
  const names = listed.filter(({ served }) => served !== false).map(({ name }) => name);
  const namespaced = spec['scope'] !== 'Cluster';
  return [...names, spec['version']].flatMap((version) =>
    typeof version === 'string'
      ? { apiVersion: `${group}/${version}`, kind, plural, namespaced }
      : [],
  );
}
