// Deployments, Jobs and CronJobs with real pods, as kubectl's user sees them.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, TestServer } from '../support/server.ts';

describeWithPods('workloads besides sets', () => {
  const server = new TestServer();
  const kubectl = (line: string) => server.kubectl(...line.split(' '));
  const rolledOut = () => kubectl('rollout status deployment/web --timeout=60s');

  beforeAll(async () => {
    await server.start();
  });
  afterAll(async () => {
    await server.dispose();
  });

  test('a deployment rolls out, scales, restarts and rolls back', async () => {
    const labels = { app: 'web' };
    const spec = { terminationGracePeriodSeconds: 5, containers: [shell(WAIT_FOR_TERM)] };
    await server.apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: 2,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
      },
    });
    expect(await rolledOut()).toMatch(/deployment "web" successfully rolled out\n$/);
    await kubectl('set env deployment/web COLOUR=blue');
    await rolledOut();
    await kubectl('scale deployment/web --replicas=3');
    await rolledOut();
    expect(await kubectl('get deployment web')).toMatch(/\nweb +3\/3 +3 +3 /);
    expect(await kubectl('rollout history deployment/web')).toMatch(/\n1 .*\n2 /);
    await kubectl('rollout undo deployment/web');
    await rolledOut();
    const environment = '{.spec.template.spec.containers[0].env}';
    expect(await server.field('deployment web', environment)).toBe('');
    await kubectl('rollout restart deployment/web');
    await rolledOut();
    await kubectl('delete deployment web --cascade=foreground');
    expect(await server.field('pods', '{.items[*].metadata.name}')).toBe('');
  });

  test('a job completes, also when created from a CronJob, and its log can be read', async () => {
    const template = { spec: { restartPolicy: 'Never', containers: [shell('echo done')] } };
    const job = { spec: { template, completions: 2, parallelism: 2 } };
    await server.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, ...job });
    await kubectl('wait job/once --for=condition=complete --timeout=30s');
    expect(await kubectl('logs job/once')).toBe('done\n');
    expect(await kubectl('get job once')).toMatch(/\nonce +Complete +2\/2 /);
    const spec = { schedule: '@yearly', jobTemplate: job };
    const metadata = { name: 'yearly' };
    await server.apply({ apiVersion: 'batch/v1', kind: 'CronJob', metadata, spec });
    await kubectl('create job now --from=cronjob/yearly');
    await kubectl('wait job/now --for=condition=complete --timeout=30s');
    await kubectl('delete cronjob yearly --cascade=foreground');
    expect(await server.field('jobs', '{.items[*].metadata.name}')).toBe('once');
  });
});
