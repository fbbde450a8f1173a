// What a rehearsal and a verification conclude from their test pods. The network plugin is
// simulated, so no connection is opened.
import { describe, expect, test } from 'vitest';
import { keyOf } from '../../../src/core/api/meta/object.ts';
import type { OpenCluster } from '../../../src/core/client/open-cluster.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import { hasGnuTar, play, type SmallApplication } from './small-application.ts';

interface Plugin {
  readonly enforces: boolean;
  /** What the pod prints that starts after the policy. */
  readonly log?: string;
}

function withPlugin({ site }: SmallApplication, cluster: OpenCluster, plugin: Plugin): OpenCluster {
  const hasPolicy = async () =>
    (await site.list('networking.k8s.io/v1', 'NetworkPolicy')).length > 0;
  site.onStart = async (pod) => {
    if (await hasPolicy()) site.logs.set(keyOf(pod), plugin.log ?? '');
    else if (!pod.status?.podIP)
      await site.patch(pod, { status: { podIP: '127.0.0.2' } }, '/status');
  };
  return {
    ...cluster,
    async exec(call) {
      const script = call.command.at(-1) ?? '';
      if (!/command -v node$|node -e 'const socket|exec node/.test(script))
        return await cluster.exec!(call);
      const isOpen = script.includes('127.0.0.1') || !plugin.enforces || !(await hasPolicy());
      return { exitCode: 0, stdout: Buffer.from(isOpen ? 'open' : ''), stderr: Buffer.alloc(0) };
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
    }));

  test.for([
    ['open until 0 ms', 'was blocked at once; that is one sample', 0],
    ['open until 2400 ms', 'could still connect after 2.4 s', 1],
    ['', 'could not be tested', 1],
  ] as const)('works, and reports a new pod that prints %j', ([log, report, count]) =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const outcome = await app.run(async ({ cluster: given, work }) => {
        const cluster = withPlugin(app, given, { enforces: true, log });
        const options = { from: app.location, minReadyMs: 1000, ...work };
        const { notExamined } = await verifyBackup(cluster, options);
        const { isolation } = await restore(cluster, { ...options, ...REHEARSAL });
        for (const clauses of [notExamined, isolation!.notIsolated])
          expect(clauses.filter((one) => one.includes(report))).toHaveLength(count);
      });
      expect(outcome).toMatch(new RegExp(`^ok: .*${report}`));
    }),
  );
});
