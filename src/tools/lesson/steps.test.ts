// What the lesson says. That it is true shows test/e2e/learn.test.ts.
import { expect, test } from 'vitest';
import type { Experiment } from './experiment.ts';
import { MANIFESTS } from './manifests.ts';
import { FAREWELL, STEPS, WELCOME } from './steps.ts';

const experiments = STEPS.flatMap((step) => step.experiments);

test('seven steps cure four beliefs and three habits', () => {
  const count = (kind: string) =>
    experiments.filter(({ mistake }) => mistake?.kind === kind).length;
  expect([STEPS.length, count('belief'), count('habit')]).toEqual([7, 4, 3]);
});

test('every experiment has an answer among its choices, and claims something', () => {
  for (const { choices, answer, claims } of experiments) {
    expect(choices[answer]).toBeDefined();
    expect(Object.keys(claims)).not.toEqual([]);
  }
});

/** After its words. */
function stepText({
  intro,
  manifests,
  question,
  choices,
  claims,
  mistake,
  moral,
}: Experiment): string {
  const comments = manifests.flatMap((name) => MANIFESTS[name].match(/#.*/g) ?? []);
  return [
    intro,
    ...comments,
    question,
    ...choices,
    ...Object.values(claims),
    mistake?.text,
    moral,
  ].join('\n');
}

/** In the order of reading. */
const passages = [
  { explains: '', text: WELCOME },
  ...experiments.flatMap((experiment) => [
    ...experiment.words.map(({ word, meaning }) => ({
      explains: word,
      text: `${word} ${meaning}`,
    })),
    { explains: '', text: stepText(experiment) },
  ]),
  { explains: '', text: FAREWELL },
];

test.each(experiments.flatMap(({ words }) => words.map(({ word }) => word)))(
  '"%s" is explained where it first stands',
  (word) => {
    const first = passages.find(({ text }) => new RegExp(`\\b${word}`, 'i').test(text));
    expect(first?.explains).toBe(word);
  },
);

test('it does without the words that it does not explain', () => {
  const jargon = /\b(context|taint|namespace|kubelet|DNS|revision|provisioner|schedul|API|quorum)/i;
  expect(passages.map(({ text }) => text).filter((text) => jargon.test(text))).toEqual([]);
});
