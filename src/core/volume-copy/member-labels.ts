// Takes the member's labels off a helper pod that has been scheduled.
import type { Pod } from '../api/generated/types.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { pods } from '../api/resources.ts';
import type { Client } from '../client/client.ts';
import { temporaryLabelsOf, type HelperPodRequest } from './plan/helper-pod.ts';

export async function dropMemberLabels(
  client: Client,
  { metadata: { namespace = '', name = '', labels = {} } }: Pod,
  request: Pick<HelperPodRequest, 'member' | 'placement'>,
): Promise<void> {
  const keys = Object.keys(temporaryLabelsOf(request)).filter((key) => key in labels);
  if (keys.length === 0) return;
  const body = { metadata: { labels: Object.fromEntries(keys.map((key) => [key, null])) } };
  const patch = { type: 'merge', body } as const;
  await client.resource(pods).patch({ namespace, name }, patch).catch(ignoring(isNotFound));
}
