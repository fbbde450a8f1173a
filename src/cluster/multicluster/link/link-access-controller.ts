// Extends the permissions of linked clusters to namespaces that are created after the link.
import { nameOf } from '../../../core/api/meta/object.ts';
import { LINK_LABEL } from '../../../core/api/multicluster/link-secret.ts';
import { clusterRoleBindings, namespaces } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';
import { syncLinkBindings } from './link-bindings.ts';

export function createLinkAccessController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const links = informers.informer(clusterRoleBindings, { labelSelector: LINK_LABEL });
  return createController({
    name: 'link-access',
    watches: [
      watchObjects(links),
      watchMapped(informers.informer(namespaces), () => links.lister.list().map(nameOf)),
    ],
    clock,
    logger,
    metrics,
    async reconcile(name) {
      const link = links.lister.get({ name });
      if (link) await syncLinkBindings(client, link);
    },
  });
}
