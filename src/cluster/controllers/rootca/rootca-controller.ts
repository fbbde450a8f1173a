// Every namespace has the ConfigMap `kube-root-ca.crt`, with which pods verify the API server.
import type { ConfigMap } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { isTerminating, namespaceOf, nameOf } from '../../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import { configMaps, namespaces } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';

const NAME = 'kube-root-ca.crt';
const DESCRIPTION =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal ' +
  'endpoints such as the internal service IP or kubernetes.default.svc. No other usage is ' +
  'guaranteed across distributions of Kubernetes clusters.';

/** Creates the controller. `rootCa` is the CA certificate in PEM format. */
export function createRootCaController(
  context: ControllerContext,
  { rootCa }: { rootCa: string },
): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const namespaceInformer = informers.informer(namespaces);
  const mapInformer = informers.informer(configMaps);
  const api = client.resource(configMaps);
  const data = { 'ca.crt': rootCa };

  const wanted = (namespace: string): ConfigMap => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: NAME,
      namespace,
      annotations: { 'kubernetes.io/description': DESCRIPTION },
    },
    data,
  });

  return createController({
    name: 'root-ca-certificate-publisher',
    watches: [
      watchObjects(namespaceInformer),
      watchMapped(mapInformer, (map) => (nameOf(map) === NAME ? [namespaceOf(map)] : [])),
    ],
    clock,
    logger,
    metrics,
    async reconcile(name) {
      const namespace = namespaceInformer.lister.get({ name });
      if (!namespace || isTerminating(namespace)) return;
      const stored = mapInformer.lister.get({ namespace: name, name: NAME });
      try {
        if (!stored) await api.create(wanted(name));
        else if (!semanticEqual(stored.data, data)) await api.update({ ...stored, data });
      } catch (error) {
        const gone = isNotFound(error) || isNamespaceTerminating(error);
        if (!isAlreadyExists(error) && !gone) throw error;
      }
    },
  });
}
