import { expect, test } from 'vitest';
import type { Container, Volume } from '../../../../core/api/generated/types.ts';
import { readsOnlyAtStart } from './start-time-config.ts';

const name = 'settings';
const mounted = (more: object) => ({ volumeMounts: [{ name: 'files', mountPath: '/x', ...more }] });
const selected = (key: string) => ({
  env: [{ name: 'X', valueFrom: { configMapKeyRef: { name, key } } }],
});
const imported = { envFrom: [{ configMapRef: { name } }] };
const whole = { configMap: { name } };
const renamed = { configMap: { name, items: [{ key: 'level', path: 'conf/a' }] } };

test.each<[string, boolean, Partial<Container>, Partial<Volume>?]>([
  ['envFrom', true, imported],
  [
    'envFrom that a variable overrides',
    false,
    { ...imported, env: [{ name: 'level', value: '' }] },
  ],
  ['envFrom of a Secret with the same name', false, { envFrom: [{ secretRef: { name } }] }],
  ['a variable', true, selected('level')],
  ['a variable with another key', false, selected('other')],
  ['a mount of the whole volume', false, mounted({}), whole],
  ['a subPath', true, mounted({ subPath: './level' }), whole],
  ['a subPath of another key', false, mounted({ subPath: 'lev' }), whole],
  ['a subPath of the folder of its item', true, mounted({ subPath: 'conf' }), renamed],
  ['a subPath with its name but not its item', false, mounted({ subPath: 'level' }), renamed],
  ['a projected subPath', true, mounted({ subPath: 'level' }), { projected: { sources: [whole] } }],
  ['a subPathExpr', true, mounted({ subPathExpr: 'l$(REST)' }), whole],
  ['a subPathExpr for other files', false, mounted({ subPathExpr: 'x$(REST)' }), whole],
])('with %s, it is %s that a changed key needs a restart', (_, expected, container, volume) => {
  const spec = {
    containers: [{ name: 'main', ...container }],
    volumes: [{ name: 'files', ...volume }],
  };
  expect(readsOnlyAtStart(spec, { kind: 'ConfigMap', name, key: 'level' })).toBe(expected);
});
