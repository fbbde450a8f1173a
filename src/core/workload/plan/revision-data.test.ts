import { expect, test } from 'vitest';
import { templateData } from './revision-data.ts';

test('SS-511: the keys of a template are in order, as kubectl expects it', () => {
  const spec = { containers: [{ name: 'c', image: 'i' }] };
  const data = templateData({ spec, metadata: { labels: { b: '2', a: '1' } } });
  expect(JSON.stringify(data)).toBe(
    '{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"a":"1","b":"2"}},' +
      '"spec":{"containers":[{"image":"i","name":"c"}]}}}}',
  );
});
