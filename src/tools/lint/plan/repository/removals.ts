// Decides which objects the tools delete because of a commit. An application's declaration is an
// object of its parent, so one deletion can lead to others.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { type DeletionOutcome } from '../../../owners/plan/deployers.ts';
import { applicationOf } from '../application.ts';
import { deletesApplications } from '../effect/argo-cd.ts';
import { targetChangeOf, type TargetChange } from '../effect/flux.ts';
import { identityOf } from '../object-names.ts';
import { upgradedObjects, type RenderedApplicationPair } from './pairs.ts';
import type { RenderedApplication } from './rendered-application.ts';
import {
  applyingToolOf,
  fateOnDeletion,
  fateOnPrune,
  fateOnUninstall,
  declarationTitleOf,
} from './tools.ts';

export type RemovalReason =
  /** The object is no longer a part of the application. */
  | { readonly is: 'pruned' }
  /**
   * The whole application is deleted. If its parent deletes its declaration, `through` is that
   * removal.
   */
  | { readonly is: 'ended'; readonly through?: Removal }
  /** Flux uninstalls the release, and installs another. */
  | { readonly is: 'retargeted'; readonly change: TargetChange }
  /** Flux uninstalls the release after its upgrade has failed. */
  | { readonly is: 'remediated' };

export interface Removal {
  readonly object: KubernetesObject;
  /** The application that had the object. */
  readonly pair: RenderedApplicationPair;
  readonly reason: RemovalReason;
  /** As in `DeletionOutcome`. */
  readonly condition?: string | undefined;
  /** Another application, which has the object after the change but did not before. */
  readonly newOwner?: RenderedApplicationPair | undefined;
}

type Ending = Pick<Removal, 'reason' | 'condition'>;

const has = (objects: readonly KubernetesObject[] | undefined, object: KubernetesObject) =>
  objects !== undefined && applicationOf(objects).objects.has(identityOf(object));

export class Removals {
  readonly #pairs: ReadonlyMap<string, RenderedApplicationPair>;
  /** The applications that have an object after the change, by its `identityOf`. */
  readonly #holders = new Map<string, RenderedApplicationPair[]>();
  /**
   * The declared or generated applications, by the `identityOf` of their declaration or generator.
   */
  readonly #declared = new Map<string, RenderedApplication[]>();
  readonly #endings = new Map<RenderedApplicationPair, Ending | undefined>();

  constructor(pairs: readonly RenderedApplicationPair[]) {
    this.#pairs = new Map(pairs.map((pair) => [pair.application.id, pair]));
    for (const pair of pairs) {
      for (const object of upgradedObjects(pair)) append(this.#holders, identityOf(object), pair);
      const { next } = pair;
      for (const object of next ? [next.declaration, next.generator] : []) {
        if (object && next) append(this.#declared, identityOf(object), next);
      }
    }
  }

  of(pair: RenderedApplicationPair): Removal[] {
    const objects = pair.old ? applicationOf(pair.old.objects).objects.values() : [];
    return [...objects].flatMap((object) => this.#removalOf(object, pair) ?? []);
  }

  /** Whether the application is installed anew, because it was deleted or uninstalled before. */
  isReinstalled(pair: RenderedApplicationPair): boolean {
    const ending = this.#endingOf(pair);
    return (ending !== undefined && !ending.condition) || retargetingOf(pair) !== undefined;
  }

  #removalOf(object: KubernetesObject, pair: RenderedApplicationPair): Removal | undefined {
    const { old, next } = pair;
    if (!old) return undefined;
    const ending = this.#endingOf(pair);
    const change = retargetingOf(pair);
    const ways: Ending[] = [];
    const consider = (fate: DeletionOutcome, { reason, condition }: Ending) => {
      if (fate.is === 'deleted') ways.push({ reason, condition: condition ?? fate.condition });
    };
    if (ending) consider(fateOnDeletion(object, old), ending);
    if (change) consider(fateOnUninstall(object), { reason: { is: 'retargeted', change } });
    else if (next && !has(upgradedObjects(pair), object)) {
      consider(fateOnPrune(object, old, next), { reason: { is: 'pruned' } });
    }
    const way = ways.find(({ condition }) => condition === undefined) ?? ways[0];
    return way && this.#amongOthers({ object, pair, ...way }, old);
  }

  /**
   * Adjusts a removal for other applications that also have the object. Their syncs are not
   * ordered, so the deleting one may come first.
   */
  #amongOthers(removal: Removal, old: RenderedApplication): Removal | undefined {
    const { object, pair, reason } = removal;
    const others = (this.#holders.get(identityOf(object)) ?? []).filter((other) => other !== pair);
    const newOwners = others.filter(
      (applicationPair) => !has(applicationPair.old?.objects, object),
    );
    // For an application without a declaration, a moved folder is still the same application, so
    // nothing is deleted if another application now has the object.
    if (!old.declaration && reason.is === 'ended')
      return newOwners.length > 0 ? undefined : removal;
    const isNear = ({ application }: RenderedApplicationPair) =>
      application.cluster === old.cluster;
    const sharer = others.find(
      (applicationPair) => isNear(applicationPair) && !newOwners.includes(applicationPair),
    );
    // Argo CD and Flux delete only what has their own mark of ownership, but Helm does not check.
    if (sharer && /argocd|flux/.test(applyingToolOf(old))) {
      const condition = `unless ${declarationTitleOf(sharer.application)}, which has it too, was the last to apply it`;
      return { ...removal, condition: removal.condition ?? condition };
    }
    const newOwner = newOwners.find(isNear);
    return newOwner && old.deployer === 'kubectl' ? undefined : { ...removal, newOwner };
  }

  #endingOf(pair: RenderedApplicationPair): Ending | undefined {
    if (!this.#endings.has(pair)) {
      // This entry stops the recursion for an application that declares itself.
      this.#endings.set(pair, undefined);
      this.#endings.set(pair, pair.old && this.#findEnding(pair, pair.old));
    }
    return this.#endings.get(pair);
  }

  #findEnding(pair: RenderedApplicationPair, old: RenderedApplication): Ending | undefined {
    const { next } = pair;
    const { declaration, generator } = old;
    const ended = { reason: { is: 'ended' } } as const;
    if (!declaration) return next ? undefined : ended;
    // A root application that no longer has its own declaration among its objects prunes itself.
    const parent = old.parent === undefined && next ? pair : this.#pairs.get(old.parent ?? '');
    const written = [declaration, generator].find(
      (object) => object && has(parent?.old?.objects, object),
    );
    const through = parent && written && this.#removalOf(written, parent);
    if (through) return { reason: { is: 'ended', through }, condition: through.condition };
    if (written === declaration) return undefined;
    // The successor is also looked up by its declaration, because a changed destination changes the
    // `id`.
    const alike = (object: KubernetesObject) =>
      this.#declared
        .get(identityOf(object))
        ?.find((application) => application.parent === old.parent);
    const successor = next ?? alike(declaration);
    if (!generator) return successor ? undefined : ended;
    // The application survives only if the same generator still generates it. A generator deletes
    // what it owns, even if something else now declares the same application.
    if (successor?.generator && identityOf(successor.generator) === identityOf(generator))
      return undefined;
    // A generator that its parent does not prune keeps working as before.
    if (parent && written && !has(upgradedObjects(parent), written)) return undefined;
    const stays = written !== undefined || alike(generator) !== undefined;
    return !stays || deletesApplications(generator) ? ended : undefined;
  }
}

function retargetingOf({ old, next }: RenderedApplicationPair): TargetChange | undefined {
  const [from, to] = [old, next].map((application) =>
    application?.declaration?.kind === 'HelmRelease' && application.chart
      ? { ...application.chart, declaration: application.declaration }
      : undefined,
  );
  return from && to && targetChangeOf(from, to);
}
