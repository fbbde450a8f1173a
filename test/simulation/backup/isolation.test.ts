// What a rehearsal and a verification conclude from their test pods. The network plugin is
// simulated, so no connection is opened.
import { describe, expect, test } from 'vitest';
import type { ConfigMap, NetworkPolicy } from '../../../src/core/api/generated/types.ts';
import { matchesSelector } from '../../../src/core/api/meta/match-selector.ts';
import { nameOf, namespaceOf } from '../../../src/core/api/meta/object.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import type { OpenCluster } from '../../../src/core/client/open-cluster.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import { hasGnuTar, play, type SmallApplication } from './small-application.ts';

interface Plugin {
  readonly enforces: boolean;
  /** What a pod reaches in spite of the policy. */
  readonly spares?: string;
}

const POLICIES = ['networking.k8s.io/v1', 'NetworkPolicy'] as const;

/** Turns the site into a cluster of another distribution, which has this plugin. */
function withPlugin({ site }: SmallApplication, cluster: OpenCluster, plugin: Plugin): OpenCluster {
  const isOpen = async ({ namespace, pod }: { namespace: string; pod: string }) => {
    const labels = site.pods.find((other) => nameOf(other) === pod)?.metadata.labels;
    const selecting = ((await site.list(...POLICIES)) as NetworkPolicy[]).filter(
      (policy) =>
        namespaceOf(policy) === namespace && matchesSelector(policy.spec?.podSelector, labels),
    );
    const allowsAll = ({ spec }: NetworkPolicy) => JSON.stringify(spec?.egress) === '[{}]';
    return !plugin.enforces || selecting.length === 0 || selecting.some(allowsAll);
  };
  const probes = new Map<string, { namespace: string; pod: string }>();
  const answer = async (script: string, { namespace, pod }: { namespace: string; pod: string }) => {
    probes.set(pod, { namespace, pod });
    if (script.startsWith('NODE_IP='))
      return (await isOpen({ namespace, pod })) ? 'api-server kubelet' : (plugin.spares ?? '');
    const both = [...probes.values()].filter((probe) => probe.namespace === namespace);
    const isBlocked = (await Promise.all(both.map(isOpen))).includes(false);
    return script.includes('127.0.0.1') || !isBlocked ? 'open' : '';
  };
  site.onStart = async (pod) => {
    if (!pod.status?.podIP) await site.patch(pod, { status: { podIP: '127.0.0.2' } }, '/status');
  };
  const { transport } = cluster.client;
  return {
    ...cluster,
    client: createClient({
      ...transport,
      request: async (request) =>
        request.path === '/version' ? { gitVersion: 'v1.34.0' } : await transport.request(request),
    }),
    async exec(call) {
      const script = call.command.at(-1) ?? '';
      const own = /(command -v node$|NODE_IP=|node -e 'const socket|exec node)[^]*/.exec(script);
      if (!own) return await cluster.exec!(call);
      const stdout = Buffer.from(await answer(own[0], call));
      return { exitCode: 0, stdout, stderr: Buffer.alloc(0) };
    },
  };
}

const REHEARSAL = { newNamespace: 'copy', isolated: true };

describe.skipIf(!hasGnuTar)('an isolated copy', () => {
  test('is not restored if the cluster enforces no NetworkPolicies', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const outcome = await app.run(({ cluster, work }) =>
        restore(withPlugin(app, cluster, { enforces: false }), {
          from: app.location,
          ...REHEARSAL,
          ...work,
        }),
      );
      expect(outcome).toMatch(/^refused: .*does not enforce NetworkPolicies/);
      expect(await app.site.list('apps/v1', 'StatefulSet')).toHaveLength(1);
      expect(await app.site.list(...POLICIES)).toEqual([]);
    }));

  test.for([
    ['kubelet', 'api-server'],
    ['api-server kubelet', ''],
  ] as const)('holds its pods back, or says so, if the plugin spares %j', ([spares, targets]) =>
    play(async (app) => {
      const { site } = app;
      await app.start();
      await app.backUp();
      await site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'copy' } });
      const [apiVersion, kind] = POLICIES;
      const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] };
      const metadata = { namespace: 'copy', name: 'default-deny' };
      await site.create({ apiVersion, kind, metadata, spec } as NetworkPolicy);
      const gatedIn = new Set<string>();
      const outcome = await app.run(async ({ cluster: given, work }) => {
        const cluster = withPlugin(app, given, { enforces: true, spares });
        const { onStart } = site;
        site.onStart = (pod) => {
          if (pod.spec?.initContainers?.[0]?.name === 'ordinal-await-isolation')
            gatedIn.add(namespaceOf(pod));
          return onStart(pod);
        };
        const options = { from: app.location, minReadyMs: 1000, ...work };
        const { isolation } = await restore(cluster, { ...options, ...REHEARSAL });
        await restore(cluster, { ...options, ...REHEARSAL });
        const { notExamined } = await verifyBackup(cluster, options);
        for (const clauses of [notExamined, isolation!.notIsolated])
          expect(clauses.some((clause) => clause.includes('first seconds'))).toBe(!targets);
        expect(isolation!.lift).toContain('configmap');
      });
      expect(outcome).toMatch(/^ok/);
      expect(outcome).not.toContain('other contents');
      expect(gatedIn.size).toBe(targets ? 2 : 0);
      const maps = (await site.list('v1', 'ConfigMap')) as ConfigMap[];
      expect(
        maps.find((configMap) => nameOf(configMap) === 'ordinal-isolated')?.data,
      ).toMatchObject({
        targets,
      });
      expect((await site.list(...POLICIES)).map(nameOf)).toEqual([
        'default-deny',
        'ordinal-isolated',
      ]);
    }),
  );
});
