// A kustomize component with which kustomize treats an OrdinalSet as it treats a StatefulSet.
import { servedGroups } from '../../cluster/apiserver/discovery/group-versions.ts';
import { openApiV2 } from '../../cluster/apiserver/openapi/v2-document.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { builtinResources } from '../../core/api/resources.ts';
import { VERSION } from '../../core/base/version.ts';
import { manifestText } from '../framework/manifest-text.ts';

const { group, version, kind } = ordinalSets;

/** The files of the component, by their names. */
export async function kustomizeComponent(): Promise<Record<string, string>> {
  return {
    'kustomization.yaml': manifestText({
      apiVersion: 'kustomize.config.k8s.io/v1alpha1',
      kind: 'Component',
      openapi: { path: 'schema.json' },
      configurations: ['fields.yaml'],
    }),
    'fields.yaml': manifestText(fieldConfiguration()),
    'schema.json': `${JSON.stringify(await schema(), withoutDescriptions)}\n`,
  };
}

/** This schema replaces kustomize's own schema, so it has to describe the built-in kinds too. */
async function schema(): Promise<object> {
  const versions = servedGroups(builtinResources).flatMap((servedGroup) => servedGroup.versions);
  const { swagger, info, definitions } = await openApiV2(versions, VERSION);
  // Fields that only an OrdinalSet has need no schema: maps are merged and lists are replaced.
  const ordinalSet = {
    ...definitions['io.k8s.api.apps.v1.StatefulSet'],
    'x-kubernetes-group-version-kind': [{ group, version, kind }],
  };
  const name = `dev.ordinal.apps.${version}.${kind}`;
  return { swagger, info, paths: {}, definitions: { ...definitions, [name]: ordinalSet } };
}

function withoutDescriptions(key: string, value: unknown): unknown {
  return key === 'description' && typeof value === 'string' ? undefined : value;
}

const field = (path: string) => ({ group, kind, path });
const created = (path: string) => ({ ...field(path), create: true });

const inContainers = (...paths: string[]) =>
  ['containers', 'initContainers'].flatMap((list) => paths.map((path) => `${list}/${path}`));

/**
 * The field specs for these pod spec paths, both in the pod template and in the overrides of single
 * members.
 */
const inPods = (...paths: string[]) =>
  ['spec', 'spec/overrides'].flatMap((at) => paths.map((to) => field(`${at}/template/spec/${to}`)));

function nameReferences(): object[] {
  const referrers = {
    ConfigMap: inPods(
      'volumes/configMap/name',
      'volumes/projected/sources/configMap/name',
      ...inContainers('env/valueFrom/configMapKeyRef/name', 'envFrom/configMapRef/name'),
    ),
    Secret: inPods(
      'volumes/secret/secretName',
      'volumes/projected/sources/secret/name',
      'imagePullSecrets/name',
      ...inContainers('env/valueFrom/secretKeyRef/name', 'envFrom/secretRef/name'),
    ),
    Service: [field('spec/serviceName')],
    ServiceAccount: inPods('serviceAccountName'),
    PersistentVolumeClaim: inPods('volumes/persistentVolumeClaim/claimName'),
    PriorityClass: inPods('priorityClassName'),
    StorageClass: ['spec', 'spec/overrides'].map((at) =>
      field(`${at}/volumeClaimTemplates/spec/storageClassName`),
    ),
    [kind]: [{ kind: 'HorizontalPodAutoscaler', path: 'spec/scaleTargetRef/name' }],
  };
  return Object.entries(referrers).map(([named, fieldSpecs]) => ({ kind: named, fieldSpecs }));
}

function fieldConfiguration(): object {
  const templateLabels = [
    created('spec/template/metadata/labels'),
    created('spec/volumeClaimTemplates[]/metadata/labels'),
  ];
  const podSelectors = ['podAffinity', 'podAntiAffinity'].flatMap((affinity) => [
    `affinity/${affinity}/preferredDuringSchedulingIgnoredDuringExecution/podAffinityTerm`,
    `affinity/${affinity}/requiredDuringSchedulingIgnoredDuringExecution`,
  ]);
  const selectors = [...podSelectors, 'topologySpreadConstraints'].map(
    (path) => `${path}/labelSelector/matchLabels`,
  );
  return {
    nameReference: nameReferences(),
    commonLabels: [
      created('spec/selector/matchLabels'),
      ...templateLabels,
      ...inPods(...selectors),
    ],
    templateLabels,
    commonAnnotations: [created('spec/template/metadata/annotations')],
    replicas: [created('spec/replicas')],
    varReference: inPods(...inContainers('args', 'command', 'env/value', 'volumeMounts/mountPath')),
  };
}
