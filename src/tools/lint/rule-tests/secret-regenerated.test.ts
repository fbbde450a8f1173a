import { expect, test } from 'vitest';
import { annotated, linesOf, secret, secretAs, set, workload } from '../manifests.fixture.ts';

const found = linesOf('secret-regenerated');

const changed = (...objects: ReturnType<typeof set>[]) =>
  found({
    previous: [...objects, secret('first')],
    current: [...objects, secret('second')],
    upgraded: [...objects, secret('third')],
  });

test('a changed database password is an error, and the message shows no secret value', () => {
  const text = changed(
    set('db', { container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') } }),
  );
  expect(text).toMatch(/^error: This upgrade changes/);
  expect(text).not.toMatch(/first|second|third/);
});

test('a changed encryption key is an error even without a PVC, and a changed SMTP password is not reported', () => {
  const using = (name: string) =>
    workload('apps/v1 Deployment', 'app', { container: secretAs(name) });
  expect(changed(using('APP_ENCRYPTION_KEY'))).toMatch(/^error: /);
  expect(changed(set('db'), using('SMTP_PASSWORD'))).toBe('');
});

test('a regenerated secret key gives a warning if the application uses an external database', () => {
  const using = (...more: object[]) =>
    workload('apps/v1 Deployment', 'app', {
      container: { env: [...secretAs('APP_SECRET_KEY').env, ...more] },
    });
  expect(changed(using({ name: 'APP_DB', value: 'host=db' }))).toMatch(/^warning: .*may depend/);
  expect(changed(using())).toBe('');
});

test('the warning about the regenerated secret key of an application names no unrelated StatefulSet', () => {
  const app = workload('apps/v1 Deployment', 'app', { container: secretAs('APP_SECRET_KEY') });
  const alerts = set('alerts', { container: { image: 'alertmanager:v0.27.0' } });
  const database = set('db', { container: { image: 'postgres:17' } });
  expect(changed(alerts, app)).toMatch(/^warning: .*data of deployment\/app/);
  expect(changed(alerts, database, app)).toMatch(/^warning: .*data of statefulset\/db/);
});

test('a changed password that a setup Job uses is an error, but only a warning for Redis', () => {
  const job = workload('batch/v1 Job', 'setup', { container: secretAs('DB_PASSWORD') });
  expect(changed(set('db'), annotated(job, { 'helm.sh/hook': 'post-install' }))).toMatch(
    /^error: .*statefulset\/db/,
  );
  const redis = set('db', { container: { image: 'redis:8', ...secretAs('REDIS_PASSWORD') } });
  expect(changed(redis, job)).toMatch(/^warning: /);
});

test("a client that switches to its database's Secret is not reported as changing a password", () => {
  const database = set('db', {
    container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') },
  });
  const client = (container: object) => set('app', { container });
  const stray = { env: [{ name: 'ADMIN_PASSWORD', value: 'wrong' }] };
  const previous = [database, secret('right'), client(stray)];
  const current = [database, secret('right'), client(secretAs('ADMIN_PASSWORD'))];
  expect(found({ previous, current })).toBe('');
});

test('a deleted password is reported even if the pods start without it', () => {
  const secretKeyRef = { name: 'auth', key: 'value', optional: true };
  const user = set('db', {
    container: { env: [{ name: 'ADMIN_PASSWORD', valueFrom: { secretKeyRef } }] },
  });
  expect(found({ previous: [user, secret('a')], current: [user] })).toMatch(
    /^error: .*deletes the Secret/,
  );
});
