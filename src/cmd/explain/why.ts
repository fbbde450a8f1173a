// `ordinal why`: explains what objects are waiting for, once or after every change.
import { stringify } from 'yaml';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { parseOneObject } from '../../core/api/meta/object-arguments.ts';
import { isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { namespaces } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { columnsOf } from '../../core/base/wrap-text.ts';
import type { Client } from '../../core/client/client.ts';
import { namesResource } from '../../core/client/object-words.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { explanationText } from '../../tools/explain/explanation-text.ts';
import { EXPLAINED_KINDS } from '../../tools/explain/plan/explain-any.ts';
import { publishedExplanation } from '../../tools/explain/published.ts';
import { whyConnection } from '../../tools/explain/why-connection.ts';
import { why as explain, type WhyOptions } from '../../tools/explain/why.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import type { Explanation } from '../../tools/explain/written.ts';
import { chosenWriter } from '../chosen-cluster.ts';
import { customResourceOf, objectExists, findObject, parseObjectArgument } from './named-object.ts';
import { connectionText, parseDestination } from './why-to.ts';

export interface WhyCommandOptions extends ClusterOptions {
  readonly allNamespaces: boolean;
  readonly to?: string;
  readonly toNamespace?: string;
  readonly watch: boolean;
  readonly output: 'text' | 'json' | 'yaml';
}

/**
 * `words` name what to explain, such as `sts/web`, `sts web`, `web` or `deployments`. Without any,
 * everything that is unhealthy is explained.
 */
export async function why(words: readonly string[], options: WhyCommandOptions): Promise<void> {
  const one = parseOneObject(...words);
  if (one && namesResource(namespaces, one.type))
    return await why([], { ...options, namespace: one.name, allNamespaces: false });
  const custom = await customResourceOf(words, () => openCluster(options).client);
  const named = custom ? undefined : parseObjectArgument(words);
  if ((options.to ?? options.toNamespace) !== undefined) return await whyTo(named, options);
  const { client, namespace } = openCluster(options);
  const object = typeof named === 'string' ? await findObject(client, named, namespace) : named;
  const place =
    options.allNamespaces && (object ?? custom)?.name === undefined ? {} : { namespace };
  if (place.namespace !== undefined && options.namespace !== undefined)
    await assertNamespace(client, namespace);
  const wanted: WhyOptions = {
    clock: systemClock,
    withOthers: true,
    writeStep: stepWriter(options),
    ...place,
    ...(object ? { object } : {}),
    ...(custom ? { custom } : {}),
  };
  const resource = object ? EXPLAINED_KINDS[object.kind] : custom?.resource;
  const show = printer(options, {
    read: () =>
      explain(client, wanted).catch((error: unknown) => withOtherKind(error, client, wanted)),
    data: (explanations) => explanations.map(publishedExplanation),
    text: (explanations) => formatExplanations(explanations, resource, wanted.namespace),
  });
  await show();
  if (options.watch) await repeat(show, { client, namespace: place.namespace, kind: resource });
}

/**
 * Throws if the namespace does not exist, because a misspelt namespace would otherwise look
 * healthy.
 */
async function assertNamespace(client: Client, name: string): Promise<void> {
  await client
    .resource(namespaces)
    .get({ name })
    .catch((error: unknown) => {
      if (!isNotFound(error)) return;
      const action = `see ${quotedCommand('kubectl', 'get', 'namespaces')}`;
      throw new OrdinalError('ORD_WHY_WHAT', `the namespace ${name} does not exist`, { action });
    });
}

const OTHER_KINDS = {
  StatefulSet: { kind: 'OrdinalSet', noun: 'an OrdinalSet', short: 'oset' },
  OrdinalSet: { kind: 'StatefulSet', noun: 'a StatefulSet', short: 'sts' },
} as const;

/**
 * Rethrows a NotFound error, with a hint if a set of the other kind has that name. After `ordinal
 * adopt`, users often still type the previous kind.
 */
async function withOtherKind(
  error: unknown,
  client: Client,
  { object, namespace }: WhyOptions,
): Promise<never> {
  const { kind, name } = object ?? {};
  const isSet = kind === 'StatefulSet' || kind === 'OrdinalSet';
  if (!isNotFound(error) || !isSet || name === undefined || namespace === undefined) throw error;
  const other = OTHER_KINDS[kind];
  if (!(await objectExists(client, other.kind, { namespace, name }))) throw error;
  const action = `${other.noun} has this name; use ${other.short}/${name}`;
  throw new OrdinalError('ORD_WHY_WHAT', errorMessage(error), { action, cause: error });
}

async function whyTo(
  named: ReturnType<typeof parseObjectArgument>,
  options: WhyCommandOptions,
): Promise<void> {
  const { kind, name } = typeof named === 'string' ? { kind: 'Pod', name: named } : (named ?? {});
  if (kind !== 'Pod' || name === undefined || options.to === undefined) {
    throw new OrdinalError(
      'ORD_WHY_WHAT',
      'checking a connection requires a source pod and a destination',
      {
        action: 'name both, as in pod/web-0 --to svc/db:5432',
      },
    );
  }
  const destination = parseDestination(options.to);
  const { client, namespace } = openCluster(options);
  const to = { ...destination, namespace: options.toNamespace ?? namespace };
  const show = printer(options, {
    read: () => whyConnection(client, { from: { namespace, name }, to }),
    text: (report) =>
      chosenWriter().message(connectionText(`pod/${name} in ${namespace} → ${options.to}`, report)),
  });
  await show();
  if (options.watch) await repeat(show, { client, namespace, kind: EXPLAINED_KINDS.Service });
}

/** Returns a function that prints the answer if it has changed. */
function printer<T>(
  { output, watch }: WhyCommandOptions,
  {
    read,
    text,
    data = (answer) => answer,
  }: { read: () => Promise<T>; text: (answer: T) => string; data?: (answer: T) => unknown },
): () => Promise<void> {
  const printed = (answer: T) => {
    // With `--watch`, each state is one line of JSON, just as `kubectl get --watch -o json` prints
    // one object for each.
    if (output === 'json') return `${JSON.stringify(data(answer), null, watch ? 0 : 2)}\n`;
    return output === 'yaml' ? `${watch ? '---\n' : ''}${stringify(data(answer))}` : text(answer);
  };
  let last = '';
  return async () => {
    const answer = await read();
    const said = JSON.stringify(answer);
    if (said === last) return;
    if (last !== '' && output === 'text') process.stdout.write('\n');
    last = said;
    process.stdout.write(printed(answer));
  };
}

function formatExplanations(
  explanations: readonly Explanation[],
  kind: ResourceDefinition | undefined,
  namespace: string | undefined,
): string {
  if (explanations.length > 0)
    return explanationText(explanations, systemClock.now(), columnsOf(process.stdout));
  if (kind) return `no ${kind.resource} were found\n`;
  const where = namespace === undefined ? '' : ` in namespace ${namespace}`;
  return `no StatefulSets or OrdinalSets were found${where}, and nothing else needs attention\n`;
}

/** The minimum interval between refreshes. */
const PAUSE_MS = 1000;
/** The polling interval for resources that are not watched. */
const PERIOD_MS = 10_000;

interface Watched {
  readonly client: Client;
  readonly namespace: string | undefined;
  readonly kind: ResourceDefinition | undefined;
}

/** Calls `show` whenever sets, pods, claims or objects of the kind change, for ever. */
async function repeat(
  show: () => Promise<void>,
  { client, namespace, kind = EXPLAINED_KINDS.Deployment }: Watched,
): Promise<never> {
  let wake = () => {};
  const selection = namespace === undefined ? {} : { namespace };
  const kinds = ['StatefulSet', 'OrdinalSet', 'Pod', 'PersistentVolumeClaim'] as const;
  const watched = [...kinds.map((one): ResourceDefinition => EXPLAINED_KINDS[one]), kind];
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
