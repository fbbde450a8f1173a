// Finds out whether pods of this cluster may reach those of the cluster where a backup was taken.
import { isForbidden, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { LINK_NAMESPACE, LINK_SECRETS } from '../../../../core/api/multicluster/link-secret.ts';
import {
  MULTICLUSTER_GROUP,
  serviceImports,
} from '../../../../core/api/multicluster/service-resources.ts';
import { secrets } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { discoverKinds } from '../../../../core/client/served-kinds.ts';

interface ClusterReach {
  /** A clause that says why a link is only assumed. Absent if the reach is known. */
  readonly assumption?: string;
}

/**
 * Undefined if the other cluster is out of reach. A link does not record the identity of its peer,
 * so any link counts, and so does a Service that is imported into the original's namespace.
 */
export async function mayReachCluster(
  client: Client,
  { origin, namespace }: { origin: 'own' | 'other' | 'unknown'; namespace: string },
): Promise<ClusterReach | undefined> {
  if (origin !== 'other') return {};
  const [links, imports] = await Promise.all([
    presenceIn(client.resource(secrets).list(LINK_SECRETS)),
    presenceIn(client.resource(serviceImports).list({ namespace })),
  ]);
  if (links === 'present' || imports === 'present') return {};
  const hidden = [
    ...(links === 'forbidden' ? [`its links (Secrets in ${LINK_NAMESPACE})`] : []),
    ...(imports === 'forbidden' ? [`the ServiceImports in ${namespace}`] : []),
  ];
  if (hidden.length === 0 || !(await servesMultiClusterServices(client))) return undefined;
  return {
    assumption: `this cluster counts as linked to the original's, because it serves the Multi-Cluster Services API and you may not list ${hidden.join(' or ')}`,
  };
}

/** Adds to the reason for a risk why the original counts as in reach. */
export const withAssumption = (reason: string, { assumption }: ClusterReach) =>
  assumption ? `${reason}; ${assumption}` : reason;

async function presenceIn(listing: Promise<{ readonly items: readonly unknown[] }>) {
  try {
    return (await listing).items.length > 0 ? 'present' : 'absent';
  } catch (error) {
    if (isForbidden(error)) return 'forbidden';
    if (isNotFound(error)) return 'absent';
    throw error;
  }
}

/** Every user may read the discovery. A list is forbidden even if its kind is not served. */
async function servesMultiClusterServices(client: Client): Promise<boolean> {
  const isOfApi = (version: string) => version.startsWith(`${MULTICLUSTER_GROUP}/`);
  const { kinds, failures } = await discoverKinds(client, isOfApi, []);
  return kinds.length > 0 || failures.size > 0;
}
