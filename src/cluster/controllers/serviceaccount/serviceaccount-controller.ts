// Every namespace that is not going away has a ServiceAccount `default`: pods need one to be
// admitted.
import { isTerminating, namespaceOf, nameOf } from '../../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import { namespaces, serviceAccounts } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';

const DEFAULT_ACCOUNT = 'default';

export function createServiceAccountController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const namespaceInformer = informers.informer(namespaces);
  const accountInformer = informers.informer(serviceAccounts);

  return createController({
    name: 'serviceaccount',
    watches: [
      watchObjects(namespaceInformer),
      watchMapped(accountInformer, (account) =>
        nameOf(account) === DEFAULT_ACCOUNT ? [namespaceOf(account)] : [],
      ),
    ],
    clock,
    logger,
    metrics,
    async reconcile(name) {
      const namespace = namespaceInformer.lister.get({ name });
      if (!namespace || isTerminating(namespace)) return;
      if (accountInformer.lister.get({ namespace: name, name: DEFAULT_ACCOUNT })) return;
      try {
        await client.resource(serviceAccounts).create({
          apiVersion: 'v1',
          kind: 'ServiceAccount',
          metadata: { name: DEFAULT_ACCOUNT, namespace: name },
        });
      } catch (error) {
        const gone = isNotFound(error) || isNamespaceTerminating(error);
        if (!isAlreadyExists(error) && !gone) throw error;
      }
    },
  });
}
