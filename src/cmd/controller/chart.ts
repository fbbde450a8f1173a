// `ordinal install --chart`: the same objects as a chart for helm. Where the manifests have a
// value, its templates have an action.
import type { Deployment } from '../../api/generated/types.ts';
import type { KubernetesObject } from '../../api/meta/object.ts';
import { ordinalSetDefinition } from '../../api/ordinal/ordinalset-definition.ts';
import { engineObjects, manifest, operatorsOf, RESOURCES } from './install.ts';
import type { InstallOptions, InstallValues } from './install.ts';
import { operatorObjects } from './operators.ts';
import { writeNewFolder } from '../operator/new-folder.ts';
import { word } from '../pasteable.ts';
import { VERSION } from '../../base/version.ts';

export const CHART_FOLDER = {
  code: 'ORD_CHART',
  action: 'name a new folder; values that you have changed belong in a file of your own',
};

/** The result says how to go on. Throws OrdinalError `ORD_CHART` where something is there. */
export function writeChart(folder: string, options: InstallOptions): string {
  writeNewFolder(folder, chartFiles(options), CHART_FOLDER);
  const where = `--namespace ${word(options.namespace)} --create-namespace`;
  return `helm install ordinal ${word(/^[./]/.test(folder) ? folder : `./${folder}`)} ${where}\n`;
}

/** By their names in the chart. */
function chartFiles(options: InstallOptions): Readonly<Record<string, string>> {
  const values: InstallValues = {
    image: '{{ required "image: where the cluster gets it" .Values.image | quote }}',
    namespace: '{{ .Release.Namespace | quote }}',
    replicas: '{{ .Values.replicas }}',
    kinds: '{{ join "," .Values.kinds }}',
    resources: '{{ toJson .Values.resources }}',
    pod: {
      imagePullSecrets: '{{ toJson .Values.imagePullSecrets }}',
      nodeSelector: '{{ toJson .Values.nodeSelector }}',
      tolerations: '{{ toJson .Values.tolerations }}',
      affinity: '{{ toJson .Values.affinity }}',
    },
    only: (kind, ...parts) => [`{{- if has "${kind}" .Values.kinds }}`, ...parts, '{{- end }}'],
  };
  const kept = keptByHelm(ordinalSetDefinition());
  const operators = operatorsOf(options).map((name) => {
    const objects = operatorObjects(name, values).map((object) => inChart(object, values));
    return [`templates/${name}.yaml`, templates(objects)];
  });
  return {
    'Chart.yaml': manifest({
      apiVersion: 'v2',
      name: 'ordinal',
      description: 'The engine of OrdinalSets, which are StatefulSets without their limits',
      type: 'application',
      version: VERSION,
      appVersion: VERSION,
    }),
    'values.yaml': valuesFile(options),
    'values.schema.json': `${JSON.stringify(VALUES_SCHEMA, undefined, 2)}\n`,
    'templates/definition.yaml': `{{- if has "ordinalset" .Values.kinds }}\n${manifest(kept)}{{- end }}\n`,
    'templates/engine.yaml': templates(engineObjects(values)),
    ...Object.fromEntries(operators),
  };
}

const templates = (objects: readonly object[]) =>
  objects.map((object) => template(manifest(object))).join('---\n');

/** Without it, whoever removes the chart removes all objects of the kind. */
function keptByHelm(definition: KubernetesObject): KubernetesObject {
  const annotations = { 'helm.sh/resource-policy': 'keep' };
  return { ...definition, metadata: { ...definition.metadata, annotations } };
}

/** The pods of an operator run where those of the engine do. */
function inChart(object: KubernetesObject, { pod }: InstallValues): object {
  if (object.kind === 'CustomResourceDefinition') return keptByHelm(object);
  const { spec } = object as Deployment;
  if (object.kind !== 'Deployment' || !spec) return object;
  const pods = { ...spec.template, spec: { ...spec.template.spec, ...pod } };
  return { ...object, spec: { ...spec, template: pods } };
}

/** Actions are no text: they stand without quotes, and those that begin or end a part alone. */
function template(text: string): string {
  return text
    .replaceAll(/^ *- '(\{\{- .*\}\})'$/gm, '$1')
    .replaceAll(/'(\{\{ .*\}\})'$/gm, (_, action: string) => action.replaceAll("''", "'"));
}

/** Strict, so that a wrong name is told. */
const VALUES_SCHEMA = {
  type: 'object',
  additionalProperties: false,
  properties: {
    image: { type: 'string' },
    replicas: { type: 'integer', minimum: 0 },
    kinds: {
      type: 'array',
      minItems: 1,
      uniqueItems: true,
      items: { enum: ['statefulset', 'ordinalset'] },
    },
    resources: { type: 'object' },
    imagePullSecrets: { type: 'array' },
    nodeSelector: { type: 'object' },
    tolerations: { type: 'array' },
    affinity: { type: 'object' },
    // What a chart around this one has for all.
    global: { type: 'object' },
  },
};

function valuesFile({ image, kinds, replicas }: InstallOptions): string {
  return `# Where the cluster gets the image of this program.
${manifest({ image })}imagePullSecrets: []

# How many stand by; one of them works.
replicas: ${replicas}

# Which sets it works on: ordinalset; statefulset only where the built-in controller is off.
${manifest({ kinds })}
${manifest({ resources: RESOURCES })}nodeSelector: {}
tolerations: []
affinity: {}
`;
}
