// The declarative definition of an operator. Its permissions, manifests and program are all derived
// from this definition.
import type { DefinedKind } from '../../core/api/custom/define-custom-kind.ts';
import { may, policyRules, type Right } from '../../core/api/custom/rights.ts';
import type { CustomResourceDefinition, PolicyRule } from '../../core/api/generated/types.ts';
import { events } from '../../core/api/resources.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { OperatorContext } from './reconcile-context.ts';
import type { Webhook } from './webhooks/webhook-for.ts';

export interface OperatorDefinition {
  /** The name of its event source, Lease, field manager and installed objects. */
  readonly name: string;
  /** The kinds from defineCustomKind whose CRDs are installed with the operator. */
  readonly kinds?: readonly DefinedKind[];
  /** Further CRDs to install, which do not come from defineCustomKind. */
  readonly definitions?: readonly CustomResourceDefinition[];
  /** Controllers from controllerFor, or functions of your own. */
  readonly controllers: readonly (((context: OperatorContext) => Runnable) & {
    /** All permissions that the controller needs. */
    readonly rights?: readonly Right[];
    /**
     * The permissions that the controller needs beyond those implied by the resources that it
     * watches and owns.
     */
    readonly uses?: readonly Right[];
  })[];
  /** Admission webhooks from webhookFor. */
  readonly webhooks?: readonly Webhook[];
  /** The permissions that webhooks and your own controller functions need. */
  readonly uses?: readonly Right[];
}

/**
 * A valid operator name. It is short enough to remain a DNS label with the suffix `-development`.
 */
const NAME = /^[a-z]([-a-z0-9]{0,48}[a-z0-9])?$/;

/**
 * Defines an operator, for `runOperator` or for `startOperator` in a test. Throws TypeError for a
 * name that a Service can't have.
 *
 * @example
 * ```ts
 * import { controllerFor, defineCustomKind, defineOperator, field } from 'ordinalset';
 *
 * const greetings = defineCustomKind({
 *   group: 'example.com',
 *   version: 'v1',
 *   kind: 'Greeting',
 *   plural: 'greetings',
 *   spec: field.object({ name: field.string({ default: 'world' }) }),
 *   status: field.object({ text: field.string() }),
 * });
 * const controller = controllerFor(greetings, {
 *   async reconcile({ spec }, { writeStatus }) {
 *     await writeStatus({ text: `Hello, ${spec.name}` });
 *   },
 * });
 *
 * export const operator = defineOperator({
 *   name: 'greeter',
 *   kinds: [greetings],
 *   controllers: [controller],
 * });
 * ```
 */
export function defineOperator(definition: OperatorDefinition): OperatorDefinition {
  if (NAME.test(definition.name)) return definition;
  const rule = 'use up to 50 lower-case letters, digits and dashes, beginning with a letter';
  throw new TypeError(`${JSON.stringify(definition.name)} is not a valid operator name: ${rule}`);
}

export function definitionsOf(operator: OperatorDefinition): CustomResourceDefinition[] {
  const { kinds = [], definitions = [] } = operator;
  return [...kinds.map(({ definition }) => definition), ...definitions];
}

export function controllerPermissionsOf({ controllers, uses = [] }: OperatorDefinition): Right[] {
  const ofControllers = controllers.flatMap(({ rights = [] }) => rights);
  return [...ofControllers, ...uses, may(events, 'create', 'patch')];
}

/**
 * The operator's RBAC rules in the namespaces that it manages, without those for its Lease and
 * certificate.
 */
export function rightsOf(operator: OperatorDefinition): PolicyRule[] {
  return policyRules(controllerPermissionsOf(operator));
}
