// The manifests of operators as a Helm chart. The objects are built with placeholders, which
// become template actions.
import type { Deployment, ResourceRequirements } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { OperatorDefinition } from './define-operator.ts';
import { manifestText } from './manifest-text.ts';
import {
  operatorManifests,
  OPERATOR_RESOURCE_REQUESTS,
  type ManifestOptions,
} from './operator-manifests.ts';

export interface Chart {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly image: string;
  readonly replicas: number;
  readonly resources?: ResourceRequirements | undefined;
  /** Values beside those that every chart has, by name. */
  readonly values?: Readonly<Record<string, { default: unknown; schema: object }>>;
  /** By file name, without the extension. */
  readonly templates: Readonly<Record<string, ChartTemplate>>;
}

export interface ChartTemplate {
  readonly objects: readonly KubernetesObject[];
  /** A template expression; the objects are left out where it is false. */
  readonly when?: string;
}

/** A placeholder for the result of a template expression. YAML never quotes it. */
export const chartAction = (expression: string) =>
  `CHART_ACTION_${Buffer.from(expression).toString('hex')}`;

export const CHART_PLACEHOLDERS = {
  image: chartAction(
    'required "image: specify the container image of the operator" .Values.image | quote',
  ),
  namespace: chartAction('.Release.Namespace | quote'),
};

const POD_VALUES = {
  imagePullSecrets: { default: [], schema: { type: 'array' } },
  nodeSelector: { default: {}, schema: { type: 'object' } },
  tolerations: { default: [], schema: { type: 'array' } },
  affinity: { default: {}, schema: { type: 'object' } },
  priorityClassName: { default: '', schema: { type: 'string' } },
};

/** A placeholder in a list of arguments, which becomes one item for each of `extraArgs`. */
const EXTRA_ARGS = 'CHART_EXTRA_ARGS';

/** The files of the chart for one operator, by their paths. */
export function operatorChart(
  operator: OperatorDefinition,
  { version, image, replicas = 2, ...options }: ManifestOptions & { readonly version: string },
): Record<string, string> {
  const objects = operatorManifests(operator, { ...options, ...CHART_PLACEHOLDERS });
  const templates = { operator: { objects } };
  const { resources } = options;
  return chartFiles({ name: operator.name, version, image, replicas, resources, templates });
}

export function chartFiles(chart: Chart): Record<string, string> {
  const { name, description, version } = chart;
  const values = Object.entries({
    image: { default: chart.image, schema: { type: 'string' } },
    replicas: { default: chart.replicas, schema: { type: 'integer', minimum: 0 } },
    ...chart.values,
    extraArgs: { default: [], schema: { type: 'array', items: { type: 'string' } } },
    resources: {
      default: chart.resources ?? OPERATOR_RESOURCE_REQUESTS,
      schema: { type: 'object' },
    },
    ...POD_VALUES,
  });
  const each = (part: 'default' | 'schema') =>
    Object.fromEntries(values.map(([key, value]) => [key, value[part]]));
  // Strict, so that a misspelt value is reported. A parent chart passes `global`.
  const properties = { ...each('schema'), global: { type: 'object' } };
  const schema = { type: 'object', additionalProperties: false, properties };
  const templates = Object.entries(chart.templates).map(([file, template]) => [
    `templates/${file}.yaml`,
    templateText(template),
  ]);
  return {
    'Chart.yaml': manifestText({
      apiVersion: 'v2',
      name,
      description,
      version,
      appVersion: version,
    }),
    'values.yaml': manifestText(each('default')),
    'values.schema.json': `${JSON.stringify(schema, undefined, 2)}\n`,
    ...Object.fromEntries(templates),
  };
}

/** `helm uninstall` leaves such an object in the cluster. */
export function keptByHelm(object: KubernetesObject): KubernetesObject {
  const annotations = { ...object.metadata.annotations, 'helm.sh/resource-policy': 'keep' };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

function templateText({ objects, when }: ChartTemplate): string {
  const text = manifestText(...objects.map(inChart))
    // Braces in descriptions and rules stay text.
    .replaceAll('{{', '{{ "{{" }}')
    .replaceAll(
      new RegExp(`^( *)- ${EXTRA_ARGS}$`, 'gm'),
      '$1{{- range .Values.extraArgs }}\n$1- {{ toJson . }}\n$1{{- end }}',
    )
    .replaceAll(/CHART_ACTION_([0-9a-f]+)/g, (_, hex: string) => {
      return `{{ ${Buffer.from(hex, 'hex').toString()} }}`;
    });
  return when === undefined ? text : `{{- if ${when} }}\n${text}{{- end }}\n`;
}

function inChart(object: KubernetesObject): object {
  // Deleting a CRD deletes all objects of its kind.
  if (object.kind === 'CustomResourceDefinition') return keptByHelm(object);
  const { spec } = object as Deployment;
  if (object.kind !== 'Deployment' || !spec?.template.spec) return object;
  const value = (name: string) => chartAction(`toJson .Values.${name}`);
  const ownAffinity = JSON.stringify(JSON.stringify(spec.template.spec.affinity ?? {}));
  const pod = {
    ...spec.template.spec,
    ...Object.fromEntries(Object.keys(POD_VALUES).map((name) => [name, value(name)])),
    // Merged, so that a node affinity in the values does not put the replicas on one node.
    affinity: chartAction(`toJson (mergeOverwrite (fromJson ${ownAffinity}) .Values.affinity)`),
    containers: spec.template.spec.containers.map((container) => ({
      ...container,
      args: [...(container.args ?? []), EXTRA_ARGS],
      resources: value('resources'),
    })),
  };
  const template = { ...spec.template, spec: pod };
  return { ...object, spec: { ...spec, replicas: value('replicas'), template } };
}
