// Answers what an API server asks of webhooks: AdmissionReview and ConversionReview.
import jsonPatch from 'fast-json-patch';
import type { CustomObject, DefinedKind } from '../../../core/api/custom/define-custom-kind.ts';
import type { UserInfo } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { Admission, Operation, Webhook } from './webhook-for.ts';
import type { WebhookPhase } from './webhook-objects.ts';

export interface AdmissionRequest {
  readonly operation: Operation;
  readonly userInfo: UserInfo;
  readonly dryRun?: boolean;
  readonly object: KubernetesObject | null;
  readonly oldObject: KubernetesObject | null;
}

/**
 * Calls the webhook function and returns the AdmissionReview response. Passes on any error that the
 * function throws.
 */
export async function answerAdmission(
  request: AdmissionRequest,
  { webhook, step, client }: { webhook: Webhook; step: WebhookPhase; client: Client },
): Promise<object> {
  const warnings: string[] = [];
  const object = request.object ?? request.oldObject;
  if (!object) throw new Error('the review has no object');
  const admission: Admission<KubernetesObject> = {
    operation: request.operation,
    old: request.oldObject ?? undefined,
    user: request.userInfo,
    dryRun: request.dryRun ?? false,
    client,
    warn: (text) => void warnings.push(text),
  };
  if (step === 'validate') {
    const reasons = [(await webhook.validate?.(object, admission)) ?? []].flat();
    if (reasons.length === 0) return { allowed: true, warnings };
    return { allowed: false, warnings, status: { code: 403, message: reasons.join('; ') } };
  }
  // Pass a copy, because `mutate` may change its argument.
  const changed = await webhook.mutate?.(structuredClone(object), admission);
  if (!changed) throw new Error('mutate must return the object');
  const patch = jsonPatch.compare(object, JSON.parse(JSON.stringify(changed)) as object);
  const encoded = Buffer.from(JSON.stringify(patch)).toString('base64');
  return { allowed: true, warnings, patchType: 'JSONPatch', patch: encoded };
}

type AnyObject = CustomObject<unknown, unknown>;

export interface ConversionRequest {
  readonly desiredAPIVersion: string;
  readonly objects: readonly AnyObject[];
}

export function answerConversion(
  request: ConversionRequest,
  kinds: readonly DefinedKind[],
): object {
  try {
    const convertedObjects = request.objects.map((object) => {
      const isIt = ({ group, kind }: DefinedKind) =>
        kind === object.kind && object.apiVersion.startsWith(`${group}/`);
      const kind = kinds.find(isIt);
      if (!kind) throw new Error(`${object.kind} is not a kind of this operator`);
      return convert(kind, object, request.desiredAPIVersion.split('/')[1] ?? '');
    });
    return { result: { status: 'Success' }, convertedObjects };
  } catch (error) {
    return { result: { status: 'Failure', message: errorMessage(error) } };
  }
}

/** Converts through the storage version. Throws for a version that the kind does not have. */
function convert(kind: DefinedKind, object: AnyObject, version: string): AnyObject {
  const step = (from: AnyObject, other: string, way: 'toStored' | 'fromStored'): AnyObject => {
    if (other === kind.version) return from;
    const conversion = Object.hasOwn(kind.conversions, other) && kind.conversions[other];
    if (!conversion) throw new Error(`${kind.kind} has no version ${other}`);
    const { spec, status, metadata = from.metadata } = conversion[way](from);
    const apiVersion = `${kind.group}/${way === 'toStored' ? kind.version : other}`;
    return { apiVersion, kind: kind.kind, metadata, spec, ...(status !== undefined && { status }) };
  };
  const given = object.apiVersion.split('/')[1] ?? '';
  return given === version ? object : step(step(object, given, 'toStored'), version, 'fromStored');
}
