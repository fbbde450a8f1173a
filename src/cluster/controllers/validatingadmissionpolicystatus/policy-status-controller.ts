// Reports type-checking warnings in the status of ValidatingAdmissionPolicies.
import type { Schema } from '../../../core/api/apiextensions/structural-schema.ts';
import type {
  ExpressionWarning,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicySpec,
} from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { validatingPolicies } from '../../../core/api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { checkPolicy, type TypedKind } from './plan/check-policy.ts';
import { typesToCheck } from './plan/types-to-check.ts';

/** The served resources and their OpenAPI schemas. */
export interface ServedTypes {
  /** All resources, including custom ones. */
  resources(): readonly ResourceDefinition[];
  /** The schema of a resource's objects, if there is one. */
  schemaOf(resource: ResourceDefinition): Promise<Schema | undefined>;
  /** Resolves when expressions can be compiled. */
  loadExpressions(): Promise<void>;
}

const MANAGER = 'validatingadmissionpolicy-status';

/** Upstream's validatingadmissionpolicy-status-controller. */
export function createPolicyStatusController(
  context: ControllerContext,
  served: ServedTypes,
): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const informer = informers.informer(validatingPolicies);
  const tell = async (policy: ValidatingAdmissionPolicy, warnings: ExpressionWarning[]) => {
    const name = nameOf(policy);
    const body = {
      apiVersion: groupVersion(validatingPolicies),
      kind: validatingPolicies.kind,
      metadata: { name },
      status: {
        observedGeneration: policy.metadata.generation ?? 0,
        typeChecking: warnings.length === 0 ? {} : { expressionWarnings: warnings },
      },
    };
    const options = { fieldManager: MANAGER, force: true };
    const patch = { type: 'apply' as const, body };
    await client
      .resource(validatingPolicies)
      .patch({ name, subresource: 'status' }, patch, options);
  };
  return createController({
    name: MANAGER,
    watches: [watchObjects(informer)],
    clock,
    logger,
    metrics,
    async reconcile(name) {
      const policy = informer.lister.get({ name });
      if (!policy) return;
      const { metadata, spec = {}, status } = policy;
      if ((metadata.generation ?? 0) <= (status?.observedGeneration ?? 0)) return;
      await served.loadExpressions();
      const warnings = checkPolicy(spec, await typesOf(spec, served));
      try {
        await tell(policy, warnings);
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    },
  });
}

async function typesOf(spec: ValidatingAdmissionPolicySpec, served: ServedTypes) {
  const all = served.resources();
  const { apiVersion = '', kind = '' } = spec.paramKind ?? {};
  const paramKind = all.find(
    (definition) => definition.kind === kind && groupVersion(definition) === apiVersion,
  );
  const objects = await Promise.all(
    typesToCheck(spec, all).map((definition) => typed(definition, served)),
  );
  return {
    objects: objects.filter((object) => object !== undefined),
    params: paramKind && (await typed(paramKind, served)),
  };
}

async function typed(
  resource: ResourceDefinition,
  served: ServedTypes,
): Promise<TypedKind | undefined> {
  const schema = await served.schemaOf(resource);
  const { group, version, kind } = resource;
  return schema && { group, version, kind, schema };
}
