import { expect, test } from 'vitest';
import { linesOf, secret, secretAs, set } from '../manifests.fixture.ts';

const found = linesOf('secret-needs-lookup');

test('a password that only lookup keeps stable gets a warning about Argo CD', () => {
  const of = (value: string) => [set('db', { container: secretAs('PASSWORD') }), secret(value)];
  expect(found({ current: of('a'), repeated: of('b'), upgraded: of('a') })).toMatch(
    /^warning: .*Argo CD/,
  );
  expect(found({ current: of('a'), repeated: of('b'), upgraded: of('c') })).toBe('');
  expect(found({ current: of('a'), repeated: of('a') })).toBe('');
});
