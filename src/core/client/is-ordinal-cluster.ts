// Tells Ordinal's embedded cluster from other distributions of Kubernetes.
import type { Client } from './client.ts';

export async function isOrdinalCluster(client: Client): Promise<boolean> {
  const version = await client.transport.request({ method: 'GET', path: '/version' });
  return (version as { gitVersion?: string }).gitVersion?.endsWith('+ordinal') === true;
}
