// Large bodies that are cheap to send and were dear to read: long lists and maps, deep nesting,
// texts that patterns go back and forth in. Each was once a way to hold up the server.
import type { Random } from '../../src/core/base/random.ts';
import { pick, times } from './choice.ts';
import type { Body } from './random-body.ts';

const YAML = 'application/yaml';
const JSON_TYPE = 'application/json';
const PATCH = 'application/json-patch+json';
const STRATEGIC = 'application/strategic-merge-patch+json';

const list = (count: number, item: (index: number) => string) =>
  `[${times(count, item).join(',')}]`;
const lines = (count: number, line: (index: number) => string) => times(count, line).join('\n');
const inPod = (rest: string) =>
  `{"metadata":{"name":"a"},"spec":{"containers":[{"name":"a","image":"b"}],${rest}}}`;
const inMetadata = (rest: string) => `{"metadata":{"name":"a",${rest}}}`;
const quantity = (text: string) => `{"metadata":{"name":"a"},"spec":{"hard":{"pods":"${text}"}}}`;

type Maker = (count: number) => readonly [contentType: string, text: string];

/** `count` grows to 30,000. */
const MAKERS: readonly Maker[] = [
  (count) => [YAML, lines(count, (index) => `k${index}: v`)],
  (count) => [YAML, lines(count, () => 'a: v')],
  (count) => [YAML, lines(count, () => '? a')],
  (count) => [YAML, '['.repeat(count * 10)],
  (count) => [YAML, '? '.repeat(count)],
  (count) => [YAML, `a: &a [${'x,'.repeat(count)}]\nb: [${'*a,'.repeat(count)}]`],
  (count) => [YAML, `a0: &a0 {x: 1}\n${lines(count, (i) => `a${i + 1}: &a${i + 1} {<<: *a${i}}`)}`],
  (count) => [JSON_TYPE, `{"x":${'{"a":'.repeat(900)}${list(count, () => '{"a":1}')}${'}'.repeat(900)},"y":1,"y":1}`],
  (count) => [JSON_TYPE, inMetadata(`"ownerReferences":${list(count, (i) => `{"apiVersion":"v1","kind":"Pod","name":"a","uid":"${i}","controller":true}`)}`)],
  (count) => [JSON_TYPE, inMetadata(`"finalizers":${list(count, (i) => `"${i}"`)}`)],
  (count) => [JSON_TYPE, inPod(`"volumes":[{"name":"v","configMap":{"name":"a","items":${list(count, (i) => `{"key":"a","path":"${i}"}`)}}}]`)],
  (count) => [JSON_TYPE, inPod(`"volumes":${list(count, (i) => `{"name":"v${i}"}`)}`)],
  (count) => [JSON_TYPE, quantity('1'.repeat(count * 50))],
  () => [JSON_TYPE, quantity(`${'0'.repeat(900)}!`)],
  (count) => [PATCH, `[{"op":"add","path":"/l","value":[1]},${times(30, () => '{"op":"copy","from":"/l","path":"/l/-"}').join(',')},${list(count / 5, () => '{"op":"test","path":"/none","value":null}').slice(1)}`],
  (count) => [PATCH, `[{"op":"add","path":"/l","value":${list(count * 5, () => '1')}},${times(9_000, () => '{"op":"add","path":"/l/0","value":1}').join(',')}]`],
  (count) => [PATCH, `[${times(Math.min(count, 9_000), (i) => `{"op":"move","from":"/${i % 2 === 0 ? 'metadata' : 'x'}","path":"/${i % 2 === 0 ? 'x' : 'metadata'}"}`).join(',')}]`],
  (count) => [STRATEGIC, `{"metadata":{"$deleteFromPrimitiveList/finalizers":${list(count, (i) => `"${i}"`)},"finalizers":${list(count, (i) => `"a/${i}"`)}}}`],
  (count) => [STRATEGIC, `{"spec":{"volumes":${list(count, (i) => `{"name":"v${i}"}`)}}}`],
]; // prettier-ignore

/** One of them, of a random size. */
export function largeBody(random: Random): Body {
  const count = 5 * (1 + random.integer(6_000));
  const [contentType, text] = pick(random, MAKERS)(count);
  return { bytes: Buffer.from(text), contentType };
}
