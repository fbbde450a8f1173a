// Asks the target cluster whether it admits a member and its helper pod, before anything is
// changed.
import { ignoring, isForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { priorityClasses } from '../../core/api/other-resources.ts';
import { serviceAccounts } from '../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { ObjectName } from '../../core/client/client.ts';
import { planHelper, type HelperRequest } from '../../core/volume-copy/helper-job.ts';
import { newJobName } from '../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { refusalOfNextPod } from '../stops/ask-admission.ts';
import { withVolumes } from '../stops/plan/next-admission.ts';
import type { CopyRequest } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';

const hasAccount = ({ client }: MoveCluster, name: ObjectName) =>
  client
    .resource(serviceAccounts)
    .get(name)
    .then(
      () => true,
      (error: unknown) => (isNotFound(error) ? false : ignoring(isForbidden)(error)),
    );

/** Throws OrdinalError `ORD_MOVE_REFUSED` with the server's reason. */
export async function checkTarget(
  { from, to: { site, member, isActive } }: Pick<CopyRequest, 'from' | 'to'>,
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
  const { metadata, spec } = withVolumes(member.template);
  const account = { namespace, name: spec?.serviceAccountName || 'default' };
  const isLacking = account.name !== 'default' && (await hasAccount(site, account)) === false;
  if (isActive && isLacking && (await hasAccount(from.site, account)) === false) {
    const message = `${site.name} cannot run ${member.name}: neither cluster has its ServiceAccount ${account.name}`;
    throw new OrdinalError('ORD_MOVE_REFUSED', message, { action: 'create it first' });
  }
  try {
    // The move brings the ServiceAccount, and the server would judge nothing else without it.
    const withoutAccount = isLacking && { serviceAccountName: '', serviceAccount: '' };
    const next = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, namespace, name: newJobName() },
      spec: { ...spec!, ...withoutAccount },
    };
    const refusal = isActive && (await refusalOfNextPod(client, next));
    // A new namespace gets its default ServiceAccount only after a moment.
    if (refusal && !/serviceaccount ".*" not found/.test(refusal)) throw refuse(refusal);
    if (helper) await planHelper(client, helper, work);
  } catch (error) {
    if (error instanceof OrdinalError && error.code === 'ORD_HELPER_POD') {
      throw refuse(errorMessage(error), error);
    }
    // A namespace that does not exist yet has no policies.
    if (!isNotFound(error)) throw error;
  }
}
