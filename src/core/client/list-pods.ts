// The pods of a namespace, which tell where members run and as whom.
import type { Pod } from '../api/generated/types.ts';
import { pods } from '../api/resources.ts';
import type { Client } from './client.ts';
import { listAll } from './list-all.ts';

export async function listPods(client: Client, namespace: string): Promise<readonly Pod[]> {
  return (await listAll(client.resource(pods), { namespace })).items;
}
