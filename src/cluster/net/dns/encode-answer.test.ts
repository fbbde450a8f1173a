import { decode, encode, type Answer } from 'dns-packet';
import { expect, test } from 'vitest';
import { encodeAnswer } from './encode-answer.ts';

const TRUNCATED = 1 << 9;
const name = 'web.default.svc.cluster.local';
const address = (index: number): Answer => ({
  type: 'A',
  name,
  ttl: 1,
  data: `10.244.0.${index}`,
});
const packetOf = (answers: Answer[], additionals: Answer[] = []) => ({
  type: 'response' as const,
  id: 7,
  flags: 0,
  questions: [{ type: 'A' as const, name }],
  answers,
  additionals,
});
const some = (count: number) => Array.from({ length: count }, (_, index) => address(index));

test('the DNS answer for a Service with 25 pods fits into 512 bytes without truncation', () => {
  const packet = packetOf(some(25));
  expect(encode(packet).length).toBeGreaterThan(1000);
  const bytes = encodeAnswer(packet, 512);
  expect(bytes.length).toBeLessThanOrEqual(512);
  expect(decode(bytes)).toMatchObject({ id: 7, flag_tc: false, answers: some(25) });
});

test('an answer that exceeds 512 bytes is truncated and has the TC flag', () => {
  const { answers = [], flags = 0 } = decode(encodeAnswer(packetOf(some(100)), 512));
  expect(flags & TRUNCATED).toBe(TRUNCATED);
  expect(answers.length).toBeGreaterThan(25);
  expect(answers).toMatchObject(some(answers.length));
});

test('names are compressed, and additional records are dropped without the truncation flag', () => {
  const target = `web-0.${name}`;
  const service: Answer = { type: 'CNAME', name: `a.${name}`, ttl: 1, data: target };
  const more = [target, `web-1.${name}`, 'other.test'].map((owner, index) => ({
    ...address(index),
    name: owner,
  })) as Answer[];
  const packet = packetOf([service], more);
  const whole = encodeAnswer(packet, 512);
  expect(decode(whole)).toMatchObject({ answers: [service], additionals: more });
  const cut = decode(encodeAnswer(packet, whole.length - 1));
  expect(cut).toMatchObject({ flag_tc: false, additionals: more.slice(0, 2) });
});
