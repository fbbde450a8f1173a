// Keeps the rules of aggregated ClusterRoles (admin, edit, view) up to date.
import { nameOf } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { clusterRoles } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchMapped } from '../../../core/client/watches.ts';
import { aggregateClusterRoleRules } from './plan/gather-rules.ts';

/** Upstream's clusterrole-aggregation-controller. */
export function createClusterRoleAggregationController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const informer = informers.informer(clusterRoles);
  const api = client.resource(clusterRoles);

  // Every change to a role enqueues all aggregating roles, because they are few and may select any
  // role.
  const gatherers = () =>
    informer.lister.list().flatMap((role) => (role.aggregationRule ? [nameOf(role)] : []));

  return createController({
    name: 'clusterrole-aggregation',
    watches: [watchMapped(informer, gatherers)],
    clock,
    logger,
    metrics,
    async reconcile(name) {
      const role = informer.lister.get({ name });
      const rules = role && aggregateClusterRoleRules(role, informer.lister.list());
      if (!role || !rules) return;
      try {
        await api.update({ ...role, rules });
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    },
  });
}
