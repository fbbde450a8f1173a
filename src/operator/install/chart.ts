// `ordinal install --chart`: the objects of the installation as a Helm chart.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { VERSION } from '../../core/base/version.ts';
import {
  CHART_PLACEHOLDERS,
  chartAction,
  chartFiles,
  keptByHelm,
  type ChartTemplate,
} from '../framework/operator-chart.ts';
import { deleteProtection } from './delete-protection.ts';
import {
  CONTROLLER_RESOURCES,
  controllerObjects,
  databaseOperatorObjects,
  operatorsOf,
  outlivesController,
  type InstallOptions,
} from './installation.ts';
import type { SetKindName } from './permissions.ts';

const ALL_KINDS: readonly SetKindName[] = ['ordinalset', 'statefulset'];
const KINDS_SCHEMA = { type: 'array', minItems: 1, uniqueItems: true, items: { enum: ALL_KINDS } };

/** The files of the chart, by their paths. */
export function controllerChart(options: InstallOptions): Record<string, string> {
  const place = { ...CHART_PLACEHOLDERS, openshift: options.openshift };
  const all = objectsFor(ALL_KINDS, place);
  const operators = operatorsOf(options).map((name) => {
    const objects = databaseOperatorObjects(name, place);
    return [
      name,
      {
        objects: objects.map((object) =>
          outlivesController(object) ? keptByHelm(object) : object,
        ),
      },
    ];
  });
  return chartFiles({
    name: 'ordinal',
    description: 'The controller of OrdinalSets',
    version: VERSION,
    image: options.image,
    replicas: options.replicas,
    resources: CONTROLLER_RESOURCES,
    values: { kinds: { default: options.kinds, schema: KINDS_SCHEMA } },
    templates: {
      controller: {
        objects: all.filter((object) => !outlivesController(object) && !isPermissions(object)),
      },
      ...Object.fromEntries([ALL_KINDS, ...ALL_KINDS.map((kind) => [kind])].map(permissionsFor)),
      definition: {
        objects: all.filter(outlivesController).map(keptByHelm),
        when: 'has "ordinalset" .Values.kinds',
      },
      protection: { objects: deleteProtection().map(keptByHelm) },
      ...Object.fromEntries(operators),
    },
  });
}

function objectsFor(kinds: readonly SetKindName[], place = CHART_PLACEHOLDERS): KubernetesObject[] {
  return controllerObjects(kinds, place, chartAction('join "," .Values.kinds'));
}

const isPermissions = (object: KubernetesObject) =>
  object.kind === 'ClusterRole' && !outlivesController(object);

/** The controller's ClusterRole depends on the kinds, so the chart has one for each choice. */
function permissionsFor(kinds: readonly SetKindName[]): [string, ChartTemplate] {
  const when = `eq (.Values.kinds | sortAlpha | join ",") "${kinds.join()}"`;
  const objects = objectsFor(kinds).filter(isPermissions);
  return [`permissions-${kinds.join('-')}`, { objects, when }];
}
