// Builds the twins: for each guard, an unsound application that differs from a sound one in as
// little as possible.
// The word `hidden` is only in Secrets, and must reach no message.
import type { Container } from '../../../src/core/api/generated/types.ts';
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../src/core/api/ordinal/any-set.ts';
import type { Application, ColumnName } from '../columns.ts';
import { manifestsOf } from '../sound-sets.ts';

export interface Twin extends Application {
  /** The columns that run, each with its refusal. */
  readonly refusals: Partial<Record<ColumnName, RegExp>>;
  /** Matches all warnings of each of those columns together. */
  readonly warning?: RegExp;
}

interface Edit {
  readonly server?: Partial<Container>;
  readonly sidecar?: Container;
  readonly replicas?: number;
  /** The content of the set's ConfigMap or Secret. */
  readonly config?: Readonly<Record<string, string>>;
}

export function edited(
  name: string,
  { server, sidecar, replicas, config }: Edit,
): KubernetesObject[] {
  const manifests = manifestsOf(name);
  const spec = manifests.find(isSet)!.spec!;
  const { containers } = spec.template.spec!;
  Object.assign(spec, replicas && { replicas });
  Object.assign(
    containers.find((container) => container.name === 'server')!,
    server,
  );
  if (sidecar) containers.push(sidecar);
  const [first] = manifests;
  if (config) Object.assign(first!, { [first!.kind === 'Secret' ? 'stringData' : 'data']: config });
  return manifests;
}

export const dataAt = (mountPath: string) => ({ volumeMounts: [{ name: 'data', mountPath }] });
export const shell = (script: string) => ({ command: ['sh', '-c', script], args: [] });
export const CONF = { name: 'conf', mountPath: '/etc/db' };
export const PASSES = /^passes$/;

/** A set `watch` whose Sentinels monitor `db-0`. */
export function sentinelSet(namespace: string): AnySet {
  const script = `echo "sentinel monitor main db-0.db.default 6379 2" >/tmp/s.conf; exec redis-sentinel /tmp/s.conf`;
  const labels = { app: 'watch' };
  const containers = [{ name: 'main', image: 'redis:7', ...shell(script) }];
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace, name: 'watch' },
    spec,
  };
}
