// The manifests of an operator as a chart for helm.
import type { OperatorDefinition } from '../../operator/define-operator.ts';
import {
  operatorManifests,
  RESOURCES,
  type ManifestOptions,
} from '../../operator/operator-manifests.ts';
import { manifest } from '../controller/install.ts';

/** The actions of the templates, by the words that keep their places. */
const ACTIONS: Readonly<Record<string, string>> = {
  IMAGE: 'required "image: where the cluster gets it" .Values.image | quote',
  NAMESPACE: '.Release.Namespace | quote',
};
const VALUES = {
  resources: { type: 'object' },
  imagePullSecrets: { type: 'array' },
  nodeSelector: { type: 'object' },
  tolerations: { type: 'array' },
  affinity: { type: 'object' },
};
const open = (name: string) => `CHART_VALUE_${name}`;

/** By their names in the chart. */
export function operatorChart(
  operator: OperatorDefinition,
  { version, image, replicas = 2, ...options }: ManifestOptions & { readonly version: string },
): Record<string, string> {
  const places = { image: open('IMAGE'), namespace: open('NAMESPACE') };
  const objects = operatorManifests(operator, { ...options, ...places }).map((object) => {
    if (object.kind === 'Deployment') return withOpenValues(object as unknown as Deployed);
    if (object.kind !== 'CustomResourceDefinition') return object;
    // Without it, whoever removes the chart removes all objects of the kind.
    const annotations = { 'helm.sh/resource-policy': 'keep' };
    return { ...object, metadata: { ...object.metadata, annotations } };
  });
  const empty = { imagePullSecrets: [], nodeSelector: {}, tolerations: [], affinity: {} };
  const properties = {
    image: { type: 'string' },
    replicas: { type: 'integer', minimum: 0 },
    global: { type: 'object' },
    ...VALUES,
  };
  const schema = { type: 'object', additionalProperties: false, properties };
  return {
    'Chart.yaml': manifest({ apiVersion: 'v2', name: operator.name, version, appVersion: version }),
    'values.yaml': manifest({ image, replicas, resources: RESOURCES, ...empty }),
    'values.schema.json': `${JSON.stringify(schema, undefined, 2)}\n`,
    'templates/operator.yaml': template(objects.map(manifest).join('---\n')),
  };
}

interface Deployed {
  readonly spec: { readonly template: { readonly spec: { readonly containers: object[] } } };
}

function withOpenValues(deployment: Deployed): object {
  const { template: pod } = deployment.spec;
  const { resources, ...others } = Object.fromEntries(
    Object.keys(VALUES).map((name) => [name, open(name)]),
  );
  const containers = pod.spec.containers.map((container) => ({ ...container, resources }));
  const spec = { ...pod.spec, ...others, containers };
  const whole = { ...deployment.spec, replicas: open('replicas'), template: { ...pod, spec } };
  return { ...deployment, spec: whole };
}

/** Braces in descriptions and rules stay text. */
function template(text: string): string {
  return text
    .replaceAll('{{', '{{ "{{" }}')
    .replaceAll(
      /CHART_VALUE_(\w+)/g,
      (_, name: string) => `{{ ${ACTIONS[name] ?? `toJson .Values.${name}`} }}`,
    );
}
