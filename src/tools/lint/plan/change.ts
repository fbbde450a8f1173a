// The input of a rule: two versions of an application, and the effect of the upgrade.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { applicationOf, type Application } from './application.ts';
import type { Deployer } from './effect/deployer.ts';
import {
  deployerOf,
  effectsOf,
  installedObjects,
  liveObjects,
  storageIn,
  type UpgradeEffect,
  type UpgradeTransition,
} from './effect/effect.ts';
import type { Problem } from './finding.ts';
import { identityOf } from './object-names.ts';
import type { RenderedVersions, KindRulesLookup } from './renders.ts';

export interface Change {
  /**
   * The previous version, which is empty if nothing is upgraded. Where a live object is known, it
   * is used in place of its manifest.
   */
  readonly before: Application;
  /** The manifests from which `before` came. */
  readonly applied: Application;
  readonly after: Application;
  readonly deployer: Deployer;
  /**
   * What the deployer does to each object, assuming that the user has worked around anything that
   * is rejected.
   */
  readonly effect: UpgradeEffect;
  /** The effect of a rollback after the upgrade. */
  readonly rollback: () => UpgradeEffect;
  /** The input from which `effect` was computed. */
  readonly transition: UpgradeTransition;
  /** By `identityOf`. Empty without a cluster. */
  readonly live: ReadonlyMap<string, KubernetesObject>;
  readonly renders: RenderedVersions;
  readonly rulesOf: KindRulesLookup;
}

export type Rule = (change: Change) => Problem[];

function transitionOf(
  renders: RenderedVersions,
  rulesOf: KindRulesLookup,
  deployer: Deployer,
): UpgradeTransition {
  const { previous = [], current, upgraded, previousCrds = [], crds = [] } = renders;
  const from = { application: applicationOf(previous), crds: previousCrds };
  const to = {
    application: applicationOf(renders.previous ? (upgraded ?? current) : current),
    crds,
  };
  const expected = installedObjects(deployer, from);
  const installed = renders.live ? liveObjects(expected, renders) : expected;
  return { deployer, installed, from, to, rulesOf };
}

export function changeOf(
  renders: RenderedVersions,
  rulesOf: KindRulesLookup,
  deployer = deployerOf(renders),
): Change {
  const transition = transitionOf(renders, rulesOf, deployer);
  const { from, to } = transition;
  const applied = from.application;
  const after = to.application;
  const live = new Map(renders.live?.map((object) => [identityOf(object), object]));
  const present = () =>
    (renders.previous ?? []).map((object) => live.get(identityOf(object)) ?? object);
  const before = live.size === 0 ? applied : applicationOf(present());
  const { upgrade, rollback } = renders.previous
    ? effectsOf(transition, { passesRefusals: true })
    : NO_EFFECTS;
  return {
    before,
    applied,
    after,
    deployer,
    effect: upgrade,
    rollback,
    transition,
    live,
    renders,
    rulesOf,
  };
}

const NO_EFFECT: UpgradeEffect = {
  outcomes: new Map(),
  refusals: [],
  storage: storageIn([]),
  outcomeOf: () => undefined,
};
const NO_EFFECTS = { upgrade: NO_EFFECT, rollback: () => NO_EFFECT };

/** The previous version as if it were linted alone. */
export const withoutUpgrade = (change: Change): Change => ({
  ...change,
  before: applicationOf([]),
  applied: applicationOf([]),
  after: change.applied,
  effect: NO_EFFECT,
  rollback: NO_EFFECTS.rollback,
  renders: { current: change.renders.previous ?? [], release: change.renders.release },
});

/** Whether the upgrade deletes an object of the previous version, and does not create it again. */
export const isDeleted = (old: KubernetesObject, { effect }: Change) =>
  effect.outcomeOf(old)?.action === 'delete';
