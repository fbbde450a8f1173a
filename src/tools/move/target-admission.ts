// Asks the target cluster whether it admits a member and its helper pod, before anything is
// changed.
import type { PodTemplateSpec } from '../../core/api/generated/types.ts';
import { ignoring, isForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { priorityClasses } from '../../core/api/other-resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { podAdmissionRefusal } from '../../core/volume-copy/admission.ts';
import { planHelper, type HelperRequest } from '../../core/volume-copy/helper-job.ts';
import { newJobName } from '../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import type { CopyEndpoint } from './pod-operations.ts';

/**
 * Matches the error about a missing ServiceAccount, which is ignored because the move copies the
 * ServiceAccount.
 */
const LACKS_ACCOUNT = /serviceaccount ".*" not found/;

/** Throws OrdinalError `ORD_MOVE_REFUSED` with the server's reason. */
export async function checkTarget(
  { site, member, isActive }: CopyEndpoint,
  { namespace, helper }: { namespace: string; helper: HelperRequest | undefined },
  work: OperationContext,
): Promise<void> {
  const { client } = site;
  const refuse = (reason: string, cause?: unknown) => {
    const action =
      (cause instanceof OrdinalError && cause.action) ||
      'prepare the target, or create the set there yourself with replicas: 0 and another template';
    const message = `${site.name} cannot run ${member.name}: ${reason}`;
    return new OrdinalError('ORD_MOVE_REFUSED', message, { action, cause });
  };
  const name = member.template.spec?.priorityClassName;
  // The PriorityClass is checked directly, because a dry run needs the namespace, which may not
  // exist yet.
  if (name) {
    await client
      .resource(priorityClasses)
      .get({ name })
      .catch(ignoring(isForbidden))
      .catch((error: unknown) => {
        throw isNotFound(error) ? refuse(`it has no PriorityClass ${name}`) : error;
      });
  }
  try {
    const target = { namespace, name: newJobName() };
    const refusal =
      isActive && (await podAdmissionRefusal(client, withVolumes(member.template), target));
    if (refusal && !LACKS_ACCOUNT.test(refusal.message)) throw refuse(refusal.message, refusal);
    if (helper) await planHelper(client, helper, work);
  } catch (error) {
    if (error instanceof OrdinalError && error.code === 'ORD_HELPER_POD') {
      throw refuse(errorMessage(error), error);
    }
    // A namespace that does not exist yet has no policies.
    if (!isNotFound(error)) throw error;
  }
}

/**
 * Adds the volumes of the claim templates, which containers mount but the pod template does not
 * list.
 */
export function withVolumes({ metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  const mounted = [...containers, ...initContainers]
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
    .map(({ name }) => name);
  const claims = [...new Set(mounted)]
    .filter((name) => !volumes.some((volume) => volume.name === name))
    .map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  return { metadata, spec: { ...spec, containers, volumes: [...volumes, ...claims] } };
}
