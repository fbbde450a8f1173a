// An operator as a value: what it is made of, before anything runs. Its permissions, its manifests
// and its program are all derived from this.
import type { DefinedKind } from '../../core/api/custom/define-custom-kind.ts';
import { may, policyRules, type Right } from '../../core/api/custom/rights.ts';
import type { CustomResourceDefinition, PolicyRule } from '../../core/api/generated/types.ts';
import { events } from '../../core/api/resources.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { OperatorContext } from './reconcile-context.ts';
import type { Webhook } from './webhooks/webhook-for.ts';

export interface OperatorDefinition {
  /** Of its events, its lease, its field manager and its objects in a cluster. */
  readonly name: string;
  /** What defineCustomKind makes: the definitions that come with it. */
  readonly kinds?: readonly DefinedKind[];
  /** CRDs that come with it and are not made by defineCustomKind. */
  readonly definitions?: readonly CustomResourceDefinition[];
  /** What controllerFor makes, or functions of your own. */
  readonly controllers: readonly (((context: OperatorContext) => Runnable) & {
    /** All that it needs. */
    readonly rights?: readonly Right[];
    /** Those of them that don't follow from what it watches and owns. */
    readonly uses?: readonly Right[];
  })[];
  /** What webhookFor makes. */
  readonly webhooks?: readonly Webhook[];
  /** What webhooks and controllers of your own do in the cluster. */
  readonly uses?: readonly Right[];
}

/** Leaves room for `-development` in a label of DNS. */
const NAME = /^[a-z]([-a-z0-9]{0,48}[a-z0-9])?$/;

/** Throws TypeError for a name that a Service can't have. */
export function defineOperator(definition: OperatorDefinition): OperatorDefinition {
  if (NAME.test(definition.name)) return definition;
  const rule = 'use up to 50 lower-case letters, digits and dashes, beginning with a letter';
  throw new TypeError(`${JSON.stringify(definition.name)} is not a valid operator name: ${rule}`);
}

export function definitionsOf(operator: OperatorDefinition): CustomResourceDefinition[] {
  const { kinds = [], definitions = [] } = operator;
  return [...kinds.map(({ definition }) => definition), ...definitions];
}

export function workingRights({ controllers, uses = [] }: OperatorDefinition): Right[] {
  const ofControllers = controllers.flatMap(({ rights = [] }) => rights);
  return [...ofControllers, ...uses, may(events, 'create', 'patch')];
}

/** What it needs where it works; its lease and its certificate are not in it. */
export function rightsOf(operator: OperatorDefinition): PolicyRule[] {
  return policyRules(workingRights(operator));
}
