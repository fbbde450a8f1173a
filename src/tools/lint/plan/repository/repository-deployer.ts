// All tools of a repository as one deployer, so that the rules see the applications of a cluster
// together.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { HELM_KEEP, helmKeepsOnUpgrade } from '../../../owners/plan/deployers.ts';
import { applicationOf, type Application } from '../application.ts';
import { argoSync } from '../effect/argo-cd.ts';
import type { ClusterModel } from '../effect/cluster-model.ts';
import type { Deployer, ApplicationVersion } from '../effect/deployer.ts';
import { fieldOf } from '../effect/fields.ts';
import { fluxUpdateMethod, remediatesByUninstalling } from '../effect/flux.ts';
import { RECENT_HELM } from '../effect/helm-versions.ts';
import { helmDeployer } from '../effect/helm.ts';
import { applyWithAnyTool } from '../effect/kubectl.ts';
import type { ObjectRefusal } from '../effect/outcome.ts';
import { syncObject } from '../effect/sync.ts';
import { identityOf } from '../object-names.ts';
import { isChangedAndRendered, upgradedObjects, type RenderedApplicationPair } from './pairs.ts';
import { removalText } from './removal-text.ts';
import type { Removal, Removals } from './removals.ts';
import type { RenderedApplication } from './rendered-application.ts';
import { applyingToolOf, fateOnUninstall } from './tools.ts';

export interface RepositoryDeployer extends Deployer {
  /** After `upgrade`: why it has deleted an object, by its `identityOf`. */
  readonly removed: ReadonlyMap<string, Removal>;
}

export function repositoryDeployer(
  pairs: readonly RenderedApplicationPair[],
  removals: Removals,
): RepositoryDeployer {
  const removed = new Map<string, Removal>();
  const remove = (cluster: ClusterModel, removal: Removal) => {
    const { object, condition, pair, reason } = removal;
    if (!cluster.find(object)) return;
    removed.set(identityOf(object), removal);
    const propagation = fieldOf(pair.old?.declaration, 'spec.uninstall.deletionPropagation');
    const orphans = reason.is !== 'pruned' && propagation === 'orphan';
    cluster.delete(object, { is: 'removed', text: removalText(removal), condition }, { orphans });
  };
  return {
    // The name is used only for Helm's deletions and refusals, because those of the other tools
    // name their tool themselves.
    name: 'Helm',
    keepingAnnotations: HELM_KEEP,
    keeps: helmKeepsOnUpgrade,
    removed,
    install(cluster, { application }) {
      if (application.objects.size === 0) return;
      for (const { old } of pairs) if (old) install(cluster, old);
    },
    upgrade(cluster, from, to) {
      // The deletions come first, which is the worst order that the tools may choose.
      const all = pairs
        .flatMap((pair) => removals.of(pair))
        .toSorted((left, right) => rankOf(left) - rankOf(right));
      for (const removal of all) if (removal.condition === undefined) remove(cluster, removal);
      // Conditional deletions are simulated in a copy. They may never happen, so they must not hide
      // the effects of the syncs.
      const possible = cluster.copy();
      for (const removal of all) if (removal.condition !== undefined) remove(possible, removal);
      for (const pair of pairs) {
        const { old, next } = pair;
        if (!next) continue;
        if (!old || removals.isReinstalled(pair))
          install(cluster, next, {
            from: from.application,
            own: applicationOf(old?.objects ?? []),
          });
        else if (isChangedAndRendered(pair)) {
          const rejected = rejectedInUpgrade(cluster, pair, old, next);
          const uninstalled = rejected.length > 0 ? remediationOf(pair, next) : [];
          for (const removal of uninstalled) remove(cluster, removal);
          for (const refusal of rejected)
            if (!cluster.find(refusal.object)) cluster.overcome(refusal, REINSTALLED);
          if (uninstalled.length > 0) install(cluster, next);
        }
      }
      addDeletions(cluster, possible, to.application);
      return to;
    },
    // A rollback is another commit, which is judged when it is made.
    rollBack() {},
  };
}

const REINSTALLED = 'Flux then uninstalls the release, and installs it again.';

/**
 * Sorts Namespaces and CRDs last, so that an object is explained by its own deletion rather than by
 * that of its Namespace.
 */
const rankOf = ({ object }: Removal) =>
  Number(/^(Namespace|CustomResourceDefinition)$/.test(object.kind));

/**
 * Repeats in `cluster` the deletions that were simulated in `other`, and then recreates the objects
 * that an application still contains.
 */
function addDeletions(cluster: ClusterModel, other: ClusterModel, wanted: Application): void {
  if (other.outcomes.size === 0) return;
  const staying = [...wanted.objects.values()].flatMap((object) => cluster.find(object) ?? []);
  for (const { object, cause } of other.outcomes.values()) if (cause) cluster.delete(object, cause);
  for (const object of staying) if (!cluster.find(object)) cluster.apply(object);
}

function helmOf({ chart, name, deployer, declaration }: RenderedApplication, action: string) {
  const isSet = (setting: string) => fieldOf(declaration, `spec.${action}.${setting}`) === true;
  return helmDeployer({
    name: chart?.release ?? name,
    namespace: chart?.namespace ?? 'default',
    helmVersion: chart?.helmVersion ?? RECENT_HELM,
    takesOwnership: deployer === 'flux' && !isSet('disableTakeOwnership'),
    skipsHooks: isSet('disableHooks'),
  });
}

/**
 * The previously applied manifests: `from` has those of all applications, and `own` only those of
 * this application.
 */
type Applied = Record<'from' | 'own', Application>;

const NOTHING: Applied = { from: applicationOf([]), own: applicationOf([]) };

function install(cluster: ClusterModel, next: RenderedApplication, applied = NOTHING): void {
  const application = applicationOf(next.objects);
  if (applyingToolOf(next) !== 'helm') sync(cluster, next, applied);
  else helmOf(next, 'install').install(cluster, { application, crds: next.chart?.crds ?? [] });
}

function sync(cluster: ClusterModel, next: RenderedApplication, { from, own }: Applied): void {
  const { declaration, deployer } = next;
  const to = applicationOf(next.objects);
  if (deployer === 'argocd') {
    // An object that comes from another Application is out of sync too, because its tracking
    // annotation differs.
    const isOutOfSync = (object: KubernetesObject) =>
      !jsonEqual(object, own.objects.get(identityOf(object)));
    argoSync(cluster, { from, to, application: declaration, isOutOfSync });
  } else if (deployer === 'flux') {
    for (const [identity, wanted] of to.objects) {
      const original = from.objects.get(identity);
      syncObject(cluster, { wanted, original }, (object, stored) =>
        fluxUpdateMethod(object, stored, declaration),
      );
    }
  } else applyWithAnyTool(cluster, from, to);
}

/** Simulates the upgrade without pruning, and returns the changes that the API server rejects. */
function rejectedInUpgrade(
  cluster: ClusterModel,
  pair: RenderedApplicationPair,
  old: RenderedApplication,
  next: RenderedApplication,
): ObjectRefusal[] {
  const refusals = cluster.refusals.length;
  if (applyingToolOf(next) === 'helm') {
    const crds = next.chart?.crds ?? [];
    const to: ApplicationVersion = { application: applicationOf(upgradedObjects(pair)), crds };
    const staying = old.objects.filter((object) => to.application.objects.has(identityOf(object)));
    const from = { application: applicationOf(staying), crds: old.chart?.crds ?? [] };
    if (String(fieldOf(next.declaration, 'spec.upgrade.crds')).startsWith('Create')) {
      for (const crd of crds) cluster.apply(crd);
    }
    helmOf(next, 'upgrade').upgrade(cluster, from, to);
  } else if (old === next || !jsonEqual(old.objects, next.objects)) {
    // The sync is skipped if the objects are unchanged: nothing is out of sync then, so no hook
    // runs and nothing is replaced.
    const own = applicationOf(old.objects);
    sync(cluster, next, { from: own, own });
  }
  return cluster.refusals
    .slice(refusals)
    .filter(({ is }) => is === 'immutable' || is === 'cannot-expand');
}

/**
 * The objects that Flux deletes if it uninstalls the release after a failed upgrade. Helm
 * uninstalls the failed revision, so the annotations of the new manifests decide.
 */
function remediationOf(pair: RenderedApplicationPair, next: RenderedApplication): Removal[] {
  if (!remediatesByUninstalling(next.declaration)) return [];
  return [...applicationOf(upgradedObjects(pair)).objects.values()]
    .filter((object) => fateOnUninstall(object).is === 'deleted')
    .map((object) => ({ object, pair, reason: { is: 'remediated' } }));
}
