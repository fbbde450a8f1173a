// The operators that come with Ordinal, in a cluster: their manifests, and `ordinal controller
// --operator`, which those run.
import type { KubernetesObject } from '../../api/meta/object.ts';
import type { OperatorName } from '../../api/ordinal/operator-names.ts';
import type { Logger } from '../../base/logger.ts';
import { loadOperators } from '../../host/bundled-operators.ts';
import type * as library from '../../index.ts';

/** With the copy of the library that they were built with: its errors are its own. */
type Bundle = Pick<typeof library, 'createOperator' | 'openCluster' | 'operatorManifests'> & {
  readonly operators: Record<OperatorName, { readonly definition: library.OperatorDefinition }>;
};

interface Place {
  readonly image: string;
  readonly namespace: string;
  /** Text: an action of a chart. */
  readonly replicas: number | string;
}

export function operatorObjects(name: OperatorName, place: Place): KubernetesObject[] {
  const { operators, operatorManifests } = loadOperators<Bundle>();
  const { image, namespace } = place;
  const lease = ['--leader-elect', '--leader-elect-resource-namespace', namespace];
  const args = ['controller', '--operator', name, ...lease, '--metrics-address', '0.0.0.0:8080'];
  const replicas = place.replicas as number;
  return operatorManifests(operators[name].definition, { image, namespace, replicas, args });
}

interface RunOptions {
  readonly kubeconfig?: string;
  readonly metricsAddress?: string;
  readonly leaderElect: boolean;
  readonly leaderElectResourceNamespace: string;
  readonly leaderElectLeaseDuration: number;
  readonly leaderElectRenewDeadline: number;
  readonly leaderElectRetryPeriod: number;
}

/** Until it is told to stop. Throws when it has lost its lease. */
export async function runOperator(name: OperatorName, options: RunOptions, logger: Logger) {
  const { operators, createOperator, openCluster } = loadOperators<Bundle>();
  const { definition } = operators[name];
  const { kubeconfig, metricsAddress } = options;
  const { client, connection } = openCluster({
    userAgent: definition.name,
    ...(kubeconfig && { kubeconfig }),
  });
  const leaderElection = {
    namespace: options.leaderElectResourceNamespace,
    leaseDurationMs: options.leaderElectLeaseDuration,
    renewDeadlineMs: options.leaderElectRenewDeadline,
    retryPeriodMs: options.leaderElectRetryPeriod,
  };
  const how = {
    ...(options.leaderElect && { leaderElection }),
    ...(metricsAddress && { metricsAddress }),
  };
  await createOperator({ ...definition, client, connection, logger, ...how }).run();
}
