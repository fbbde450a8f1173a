// Reads a server-side apply request, and computes the desired object (API-640 … API-653).
import {
  applyWithManagedFields,
  setsManagedFields,
  type ApplyOutcome,
  type FieldManagement,
} from '../../../core/api/meta/apply/field-manager.ts';
import { fieldPathText } from '../../../core/api/meta/apply/field-set.ts';
import { TypedValueError } from '../../../core/api/meta/apply/list-items.ts';
import type { Manager } from '../../../core/api/meta/apply/managers.ts';
import { ApplyConflictError } from '../../../core/api/meta/apply/updater.ts';
import { validateTyped } from '../../../core/api/meta/apply/validate-typed.ts';
import { DecodeError } from '../../../core/api/meta/decode-context.ts';
import {
  stringField,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { badRequest, statusError, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { TypeModel } from '../../../core/api/meta/type-model.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { ApiRequest } from '../api-request.ts';
import { isQueryParameterTrue } from '../request-info.ts';
import { readApplyConfiguration } from './apply-body.ts';
import { decodeResourceObject } from './body.ts';
import { setManagedFields } from './field-tracking.ts';
import { parseWriteOptions } from './write-options.ts';

export const APPLY_TYPE = 'application/apply-patch+yaml';

export interface ApplyPatch {
  readonly dryRun: boolean;
  readonly warnings: readonly string[];
  /**
   * Returns the desired object with its managedFields, decoded but without defaults. `live` is the
   * stored object, or undefined if the apply creates it. Throws 400, 409 and 500.
   */
  apply(management: FieldManagement, live: KubernetesObject | undefined): KubernetesObject;
}

/** Reads an apply request. Throws 422 for its options and 400 for an invalid body. */
export async function readApplyPatch(
  request: ApiRequest,
  resource: ResourceDefinition,
  model?: TypeModel,
): Promise<ApplyPatch> {
  const { dryRun, fieldValidation } = parseWriteOptions(request.query, 'ApplyOptions');
  const manager = request.query.get('fieldManager') ?? '';
  const force = isQueryParameterTrue(request.query.get('force'));
  const { config, warnings, checkStrictly } = await readApplyConfiguration(
    request,
    fieldValidation,
  );
  return {
    dryRun,
    warnings,
    apply(management, live) {
      checkConfiguration(config, { management, resource });
      const outcome = applied(management, { config, live, manager, force });
      checkStrictly();
      return decoded(outcome, { config, resource, model });
    },
  };
}

interface Attempt {
  readonly config: JsonObject;
  readonly live: KubernetesObject | undefined;
  readonly manager: string;
  readonly force: boolean;
}

function applied(
  management: FieldManagement,
  { config, live, manager, force }: Attempt,
): ApplyOutcome {
  const { managedFields: stored, ...metadata } = live?.metadata ?? {};
  const object = live ? ({ ...live, metadata } as unknown as JsonObject) : management.empty;
  try {
    return applyWithManagedFields(management, { live: object, stored, config, manager, force });
  } catch (error) {
    if (error instanceof ApplyConflictError) throw applyConflict(error);
    if (!(error instanceof TypedValueError)) throw error;
    throw statusError('', `failed to merge config: ${error.message}`);
  }
}

/** Throws 400 for another kind, and 500 if the object does not match its schema. */
function checkConfiguration(
  config: JsonObject,
  { management, resource }: { management: FieldManagement; resource: ResourceDefinition },
): void {
  const { apiVersion, kind } = headerOf(config);
  if (apiVersion !== groupVersion(resource) || kind !== resource.kind) {
    throw badRequest(`invalid object type: ${kindText(config)}`);
  }
  if (setsManagedFields(config)) throw badRequest('metadata.managedFields must be nil');
  try {
    validateTyped(management.schema, config);
  } catch (error) {
    if (!(error instanceof TypedValueError)) throw error;
    const what = `failed to create typed patch object (${objectText(config)})`;
    throw statusError('', `${what}: ${error.message}`);
  }
}

function decoded(
  { object: json, managedFields }: ApplyOutcome,
  {
    config,
    resource,
    model,
  }: { config: JsonObject; resource: ResourceDefinition; model: TypeModel | undefined },
): KubernetesObject {
  try {
    const own = { header: headerOf(config), text: undefined, style: 'converter', model } as const;
    const { object, problems } = decodeResourceObject(json, resource, own);
    // The schema has the fields of all versions, so a later field is found only here.
    const isToCheck = problems.length > 0 && !resource.custom;
    const [later] = isToCheck ? decodeResourceObject(config, resource, own).problems : [];
    if (later !== undefined) {
      const what = `failed to create typed patch object (${objectText(config)})`;
      const path = later.replace(/^unknown field "(.*)"$/, '.$1');
      throw statusError('', `${what}: ${path}: field not declared in schema`);
    }
    setManagedFields(object, managedFields);
    return object;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const what = `failed to convert new object (${objectText(config)}) to proper version`;
    const why = `unable to convert unstructured object to ${kindText(config)}: ${error.message}`;
    throw statusError('', `${what}: ${why}`);
  }
}

function headerOf(config: JsonObject): { apiVersion: string; kind: string } {
  return { apiVersion: stringField(config, 'apiVersion'), kind: stringField(config, 'kind') };
}

/** Formats the kind for error messages, such as `/v1, Kind=ConfigMap`. */
function kindText(config: JsonObject): string {
  const { apiVersion, kind } = headerOf(config);
  return `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`;
}

/** Formats the object for error messages, such as `namespace/name; apps/v1, Kind=StatefulSet`. */
function objectText(config: JsonObject): string {
  const { metadata } = config;
  return `${stringField(metadata, 'namespace')}/${stringField(metadata, 'name')}; ${kindText(config)}`;
}

/** API-313: 409 names each manager and its fields. */
function applyConflict({ conflicts }: ApplyConflictError): StatusError {
  const causes = conflicts.map(({ manager, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${managerText(manager)}`,
    field: fieldPathText(path),
  }));
  return statusError('Conflict', conflictMessage(causes), { details: { causes } });
}

function conflictMessage(causes: readonly { message: string; field: string }[]): string {
  const [first] = causes;
  if (causes.length === 1) {
    return `Apply failed with 1 conflict: ${first?.message ?? ''}: ${first?.field ?? ''}`;
  }
  const byManager = new Map<string, string[]>();
  for (const { message, field } of causes) {
    const title = `${message.replace('conflict', 'conflicts')}:`;
    byManager.set(title, [...(byManager.get(title) ?? [title]), `- ${field}`]);
  }
  const lines = [...byManager.values()].flat();
  return `Apply failed with ${causes.length} conflicts: ${lines.join('\n')}`;
}

function managerText({ manager, operation, apiVersion, subresource }: Manager): string {
  const inPart = subresource === '' ? '' : ` with subresource "${subresource}"`;
  const using = operation === 'Update' ? ` using ${apiVersion}` : '';
  return `${JSON.stringify(manager)}${inPart}${using}`;
}
