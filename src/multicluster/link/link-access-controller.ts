// Extends the permissions of linked clusters to namespaces that are created after the link.
import { nameOf } from '../../api/meta/object.ts';
import { LINK_LABEL } from '../../api/multicluster/link-secret.ts';
import { clusterRoleBindings, namespaces } from '../../api/resources.ts';
import type { Runnable } from '../../base/runnable.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { createController } from '../../client/controller.ts';
import { syncLinkBindings } from './link-bindings.ts';
import { watchMapped, watchObjects } from '../../client/watches.ts';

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
