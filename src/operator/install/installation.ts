// The objects that `ordinal install` prints: the controller, the database operators, their CRDs,
// and what protects the CRDs.
import { loadOperators } from '../../cluster/host/bundled-operators.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { aggregatedRoles } from '../../core/api/ordinal/aggregated-roles.ts';
import { MISTAKES_POLICY, mistakesPolicy } from '../../core/api/ordinal/mistakes-policy.ts';
import type { OperatorName } from '../../core/api/ordinal/operator-names.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { BUILD, VERSION } from '../../core/base/version.ts';
import { definitionsOf, type OperatorDefinition } from '../framework/define-operator.ts';
import {
  METRICS_PORT,
  operatorManifests,
  type ManifestOptions,
} from '../framework/operator-manifests.ts';
import { deleteProtection, PROTECTED_LABEL } from './delete-protection.ts';
import { LEASE_PERMISSIONS, type SetKindName } from './permissions.ts';
import { CONTROLLER_NAME, defineSetOperator } from './set-controller.ts';

export interface InstallOptions extends Pick<ManifestOptions, 'openshift'> {
  readonly image: string;
  readonly namespace: string;
  readonly kinds: readonly SetKindName[];
  readonly replicas: number;
  readonly with?: readonly OperatorName[];
}

/** Enough for 1,000 members; docs/reference/controller.md has the measurements. */
export const CONTROLLER_RESOURCES = { requests: { cpu: '50m', memory: '320Mi' } };

/** On the pod template, so that applying the manifests of another build replaces the pods. */
const podAnnotations = { 'ordinal.dev/version': VERSION, 'ordinal.dev/build': BUILD };

type Place = Pick<ManifestOptions, 'image' | 'namespace' | 'replicas' | 'openshift'>;

/**
 * Returns all objects of the installation, in an order in which they can be applied. Throws
 * OrdinalError `ORD_INSTALL`.
 */
export function installationObjects(options: InstallOptions): KubernetesObject[] {
  const metadata = { name: options.namespace, labels: { [PROTECTED_LABEL]: 'true' } };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata },
    ...deleteProtection(),
    ...controllerObjects(options.kinds, options),
    ...operatorsOf(options).flatMap((name) => databaseOperatorObjects(name, options)),
  ];
}

/** Throws OrdinalError `ORD_INSTALL` if the operators lack the OrdinalSet controller. */
export function operatorsOf({ with: names = [], kinds }: InstallOptions): readonly OperatorName[] {
  if (names.length === 0 || kinds.includes('ordinalset')) return names;
  throw new OrdinalError('ORD_INSTALL', `${names.join(', ')}: operators need OrdinalSets`, {
    action: 'add ordinalset to --kinds',
  });
}

/**
 * Returns the objects that run the set controller. `kindsArgument` is the value of its `--kinds`
 * flag, for which the Helm chart passes a template placeholder.
 */
export function controllerObjects(
  kinds: readonly SetKindName[],
  place: Place,
  kindsArgument = kinds.join(),
): KubernetesObject[] {
  const objects = objectsOf(defineSetOperator({ kinds }), {
    ...place,
    args: [
      ...runArguments(place),
      '--leader-elect-resource-name',
      CONTROLLER_NAME,
      '--kinds',
      kindsArgument,
      '--guard-image',
      place.image,
    ],
    containerName: 'controller',
    leaseRole: { name: CONTROLLER_NAME, rights: LEASE_PERMISSIONS },
  });
  return kinds.includes('ordinalset') ? [...objects, ...mistakesPolicy()] : objects;
}

export function databaseOperatorObjects(name: OperatorName, place: Place): KubernetesObject[] {
  type Bundle = { operators: Record<OperatorName, { definition: OperatorDefinition }> };
  const { definition } = loadOperators<Bundle>().operators[name];
  const args = [...runArguments(place), '--operator', name];
  return objectsOf(definition, {
    ...place,
    args: place.openshift ? [...args, '--openshift'] : args,
  });
}

function objectsOf(operator: OperatorDefinition, options: ManifestOptions): KubernetesObject[] {
  const userRoles = definitionsOf(operator).flatMap(aggregatedRoles);
  const own = { resources: CONTROLLER_RESOURCES, podAnnotations };
  return [...operatorManifests(operator, { ...options, ...own }), ...userRoles];
}

function runArguments({ namespace }: Place): string[] {
  const lease = ['--leader-elect', '--leader-elect-resource-namespace', namespace];
  // Without a host, the server listens on IPv6 and IPv4, or on IPv4 alone where IPv6 is disabled.
  return ['controller', ...lease, '--metrics-address', `:${METRICS_PORT}`];
}

/**
 * True for the objects that stay when the controller is uninstalled: the CRDs, the policy that
 * validates sets, and the roles that give users access to their kinds. They stay because the sets
 * do.
 */
export function outlivesController({ kind, metadata }: KubernetesObject): boolean {
  const { name = '' } = metadata;
  return (
    kind === 'CustomResourceDefinition' || name === MISTAKES_POLICY || name.startsWith('ordinal:')
  );
}
