// The pods of a namespace, which tell where members run and as whom.
import type { Pod } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';

export async function listPods(client: Client, namespace: string): Promise<readonly Pod[]> {
  return (await listAll(client.resource(pods), { namespace })).items;
}
