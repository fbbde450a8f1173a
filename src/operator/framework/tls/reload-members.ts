// Makes running members load a changed certificate, once their kubelet has delivered it.
import { createHash } from 'node:crypto';
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { withTimeout } from '../../../core/base/with-timeout.ts';
import { markPod } from '../mark-pod.ts';
import { outputInPod } from '../output-in-pod.ts';
import type { ReconcileContext } from '../reconcile-context.ts';
import type { KeyMaterial } from './key-material.ts';

/** A pod on an unreachable node must not hold up the reconciliation. */
const READ_TIMEOUT_MS = 10_000;

export interface TlsMembers {
  /** The Secret that the operator writes. `keystore.pem` has the key and the certificate. */
  readonly secretName: string;
  readonly pods: readonly Pod[];
  /** Where the pods mount that Secret. The container needs `cat`. */
  readonly container: string;
  readonly directory: string;
  /** Makes the database read the files again, or throws. */
  readonly reload: (pod: Pod) => Promise<unknown>;
}

export type TlsContext = Pick<ReconcileContext, 'client' | 'clock' | 'connection' | 'signal'>;

export const keyMaterialHash = ({ ca, certificate }: KeyMaterial) =>
  createHash('sha256')
    .update(ca + certificate)
    .digest('hex')
    .slice(0, 16);

export const runsContainer = (pod: Pod, container: string) =>
  pod.status?.containerStatuses?.some(({ name, state }) => name === container && state?.running) ===
  true;

const mountsDirectory = ({ spec }: Pod, { container, directory }: TlsMembers) =>
  spec?.containers
    .find(({ name }) => name === container)
    ?.volumeMounts?.some(({ mountPath }) => directory.startsWith(mountPath)) === true;

/** Describes each member that has not loaded `material` yet. */
export async function reloadMembers(
  material: KeyMaterial,
  members: TlsMembers,
  context: TlsContext,
): Promise<string[]> {
  const { container, directory } = members;
  const label = `tls.ordinal.dev/${members.secretName}`;
  const revision = keyMaterialHash(material);
  const reload = async (pod: Pod) => {
    if (!mountsDirectory(pod, members)) throw new Error('it has to restart to get the files');
    // A change of the pod makes the kubelet refresh its volumes at once.
    await markPod(context.client, pod, { labels: { [label]: `awaits-${revision}` } });
    if (!runsContainer(pod, container)) throw new Error('it is not running');
    const files = await outputInPod(context.connection, {
      namespace: namespaceOf(pod),
      pod: nameOf(pod),
      container,
      command: ['cat', `${directory}/ca.crt`, `${directory}/tls.crt`],
      signal: withTimeout(context.signal, READ_TIMEOUT_MS),
    });
    if (files !== material.ca + material.certificate)
      throw new Error('its kubelet has not updated the files yet');
    await members.reload(pod);
    await markPod(context.client, pod, { labels: { [label]: revision } });
    return [];
  };
  // Skip unscheduled pods, which get the current files when they start.
  const pending = members.pods.filter(
    (pod) => pod.spec?.nodeName && !isTerminating(pod) && pod.metadata.labels?.[label] !== revision,
  );
  const results = pending.map((pod) =>
    reload(pod).catch((error) => [`${nameOf(pod)}: ${errorMessage(error)}`]),
  );
  return (await Promise.all(results)).flat();
}
