import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { splice, YamlText } from './yaml-text.ts';

test.each(['on', 'n', 'yes', 'off', 'null'])(
  "the context name %s is written so that a YAML 1.1 parser such as kubectl's reads it as a string",
  (name) => {
    const text = 'apiVersion: v1\n';
    const yaml = new YamlText(text);
    const context = { name, context: { cluster: name } };
    const changed = splice(text, [...yaml.setItem('contexts', context), ...yaml.setCurrent(name)]);
    expect(parse(changed, { version: '1.1' })).toMatchObject({
      contexts: [context],
      'current-context': name,
    });
  },
);
