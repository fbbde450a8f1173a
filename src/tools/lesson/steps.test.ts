// What the lesson says. That it is true shows test/e2e/tools/learn.test.ts.
import { expect, test } from 'vitest';
import type { Experiment } from './experiment.ts';
import { MANIFESTS } from './manifests.ts';
import { FAREWELL, STEPS, WELCOME } from './steps.ts';

const experiments = STEPS.flatMap((step) => step.experiments);

test('the lesson has seven steps, which correct four misconceptions and three habits', () => {
  const count = (kind: string) =>
    experiments.filter(({ mistake }) => mistake?.kind === kind).length;
  expect([STEPS.length, count('belief'), count('habit')]).toEqual([7, 4, 3]);
});

test('every experiment has its answer among its choices, and at least one statement that is checked', () => {
  for (const { choices, answer, claims } of experiments) {
    expect(choices[answer]).toBeDefined();
    expect(Object.keys(claims)).not.toEqual([]);
  }
});

const explained = (words: Experiment['words'] = []) =>
  words.map(({ word, meaning }) => ({ explains: word, text: `${word} ${meaning}` }));

function passagesOf(experiment: Experiment) {
  const { intro, manifests, question, choices, claims, mistake, moral } = experiment;
  const comments = manifests.flatMap((name) => MANIFESTS[name].match(/#.*/g) ?? []);
  return [
    ...explained(experiment.words),
    { explains: '', text: [intro, ...comments, question, ...choices].join('\n') },
    ...explained(experiment.laterWords),
    { explains: '', text: [...Object.values(claims), mistake?.text, moral].join('\n') },
  ];
}

/** In the order of reading. */
const passages = [
  { explains: '', text: WELCOME },
  ...experiments.flatMap(passagesOf),
  { explains: '', text: FAREWELL },
];

test.each(passages.map(({ explains }) => explains).filter(Boolean))(
  'the term "%s" is explained where it first appears',
  (word) => {
    const first = passages.find(({ text }) => new RegExp(`\\b${word}`, 'i').test(text));
    expect(first?.explains).toBe(word);
  },
);

test('the lesson uses no jargon that it does not explain', () => {
  const jargon = /\b(context|taint|namespace|kubelet|DNS|revision|provisioner|schedul|API|quorum)/i;
  expect(passages.map(({ text }) => text).filter((text) => jargon.test(text))).toEqual([]);
});

test('the lesson names the limits of an order, and of a volume that two pods share', () => {
  const moralOf = (id: string) => experiments.find((experiment) => experiment.id === id)?.moral;
  expect(moralOf('in-order')).toMatch(
    /no such order when members fail, or when the set is deleted/,
  );
  expect(moralOf('deployment-for-database')).toMatch(/only because they share a node/);
  expect(FAREWELL).not.toMatch(/starts|stops/);
});
