// Asks the API server in a dry run whether it admits the pod that replaces a running one.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { isNotFound, StatusError } from '../../core/api/meta/status-error.ts';
import type { Client } from '../../core/client/client.ts';
import { podAdmissionRefusal } from '../../core/volume-copy/admission.ts';
import { forDryRun, holdsWithout } from './plan/next-admission.ts';

/** Returns the server's objection. A user who may not create pods gets none. */
export async function refusalOfNextPod(
  client: Client,
  next: Pod,
  present?: Pod,
): Promise<string | undefined> {
  const place = { namespace: namespaceOf(next), name: nameOf(next) };
  const refusal = await podAdmissionRefusal(client, forDryRun(next), place).catch(
    (error: unknown) => {
      // A namespace that does not exist yet has no policies.
      if (isNotFound(error)) return undefined;
      // A required webhook that does not answer keeps the controller's pod out too.
      if (error instanceof StatusError && error.message.includes('failed calling webhook'))
        return error;
      throw error;
    },
  );
  const message = refusal?.message.replace(/^pods "[^"]*" is forbidden: /, '');
  return message !== undefined && holdsWithout(message, present) ? message : undefined;
}
