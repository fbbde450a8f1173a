// `ordinal why`: says what objects wait for, once or with every change.
import { stringify } from 'yaml';
import type { ResourceDefinition } from '../../api/resource-definition.ts';
import { systemClock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { EXPLAINED_KINDS, type ExplainedKind } from '../../explain/plan/explain-any.ts';
import { why as explain, type WhyOptions } from '../../explain/why.ts';
import type { Explanation } from '../../explain/written.ts';
import { explanationText } from '../../explain/explanation-text.ts';
import type { ClusterOptions } from '../../client/open-cluster.ts';
import { openCluster } from '../../host/cluster/open-cluster.ts';
import { findObject, objectOf } from './named-object.ts';
import { stepWriter } from './write-step.ts';

export interface WhyCommandOptions extends ClusterOptions {
  readonly allNamespaces: boolean;
  readonly watch: boolean;
  readonly output: 'text' | 'json' | 'yaml';
}

/** `words`: `sts/web`, `sts web`, `web`, `deployments`, or nothing for all that is wrong. */
export async function why(words: readonly string[], options: WhyCommandOptions): Promise<void> {
  const named = objectOf(words);
  const { client, namespace } = openCluster(options);
  const object = typeof named === 'string' ? await findObject(client, named, namespace) : named;
  const place = options.allNamespaces && object?.name === undefined ? {} : { namespace };
  const wanted: WhyOptions = {
    clock: systemClock,
    withOthers: true,
    writeStep: stepWriter(options),
    ...place,
    ...(object ? { object } : {}),
  };
  let last = '';
  const show = async () => {
    const explanations = await explain(client, wanted);
    const said = JSON.stringify(explanations);
    if (said === last) return;
    if (last !== '' && options.output === 'text') process.stdout.write('\n');
    last = said;
    process.stdout.write(printed(explanations, options, object?.kind));
  };
  await show();
  if (options.watch) await repeat(show, { client, namespace: place.namespace, kind: object?.kind });
}

function printed(
  explanations: readonly Explanation[],
  options: WhyCommandOptions,
  kind: ExplainedKind | undefined,
): string {
  // A stream has a line for each state, as `kubectl get --watch -o json` has an object.
  if (options.output === 'json') {
    return `${JSON.stringify(explanations, null, options.watch ? 0 : 2)}\n`;
  }
  if (options.output === 'yaml') return `${options.watch ? '---\n' : ''}${stringify(explanations)}`;
  if (explanations.length > 0) return explanationText(explanations, systemClock.now());
  if (kind) return `there are no ${EXPLAINED_KINDS[kind].resource} here\n`;
  return 'there are no sets here, and nothing else needs help\n';
}

/** Two looks are at least so far apart, however much happens. */
const PAUSE_MS = 1000;
/** What is not watched is looked at so often. */
const PERIOD_MS = 10_000;

interface Watched {
  readonly client: Client;
  readonly namespace: string | undefined;
  readonly kind: ExplainedKind | undefined;
}

/** Calls `show` whenever sets, pods, claims or objects of the kind change, for ever. */
async function repeat(
  show: () => Promise<void>,
  { client, namespace, kind = 'Deployment' }: Watched,
): Promise<never> {
  let wake = () => {};
  const selection = namespace === undefined ? {} : { namespace };
  const kinds = ['StatefulSet', 'OrdinalSet', 'Pod', 'PersistentVolumeClaim', kind] as const;
  const watched = kinds.map((one): ResourceDefinition => EXPLAINED_KINDS[one]);
  const open = new Set<ResourceDefinition>();
  for (;;) {
    const changed = new Promise<void>((resolve) => (wake = resolve));
    for (const resource of watched) {
      if (open.has(resource)) continue;
      open.add(resource);
      const end = () => void open.delete(resource);
      client
        .resource(resource)
        .watch(selection, { event: () => wake(), end })
        .catch(end);
    }
    await Promise.race([changed, pause(PERIOD_MS)]);
    await pause(PAUSE_MS);
    await show();
  }
}

const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
