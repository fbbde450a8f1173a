import { expect, test } from 'vitest';
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { build, CRASHED, podNamed, textAbout, verdictOn } from '../objects.fixture.ts';

const labels = { app: 'shop' };
const set = build('StatefulSet', 'db');
const server = {
  owner: set,
  labels: { ...labels, tier: 'data' },
  container: { ports: [{ containerPort: 5432, name: 'sql' }] },
};
const db = podNamed('db-0', server);
const web = podNamed('web-1', { owner: build('Deployment', 'web'), labels });
const job = podNamed('import-1', { owner: build('Job', 'import'), labels });
const service = (targetPort: number | string = 5432) =>
  build<Service>('Service', 'db', {
    spec: { selector: labels, ports: [{ port: 5432, targetPort }] },
  });

test('a Service that also selects workloads without its port gets a warning that names them', () => {
  const pods = [db, web, job];
  const text = textAbout(service(), { pods });
  expect(text).toMatch(/warning: .* also go to deployment\/web, job\/import, .* not checked/);
  expect(text).toContain('add tier=data to the selector');
  expect(text).not.toContain('nothing is pending');
  expect(verdictOn(service(), { pods })).toBe('well');
});

test('the warning stays while the server is down', () => {
  const pods = [podNamed('db-0', { ...server, status: CRASHED }), web];
  expect(textAbout(service(), { pods })).toContain('also go to deployment/web');
});

test.for<[string, Pod[], string?]>([
  ['no pod declares a port', [web, job]],
  ['all workloads declare it', [db, podNamed('other', { ...server, owner: build('Job', 'b') })]],
  ['a rollout adds the port', [db, podNamed('db-1', { owner: set, labels })]],
  ['the others are not ready', [db, podNamed('web-1', { labels, status: CRASHED })]],
  ['the port has a name, so that the others get no connections', [db, web], 'sql'],
])('there is no warning if %s', ([, pods, port]) => {
  expect(textAbout(service(port), { pods })).not.toContain('warning');
});
