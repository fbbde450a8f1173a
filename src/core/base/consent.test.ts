import { expect, test, vi } from 'vitest';
import { obtainConsent, type Confirm, type ConsentWording } from './consent.ts';
import { asDoubt, asLoss, asNote, asWarning } from './pure/concern.ts';

const wording: ConsentWording = {
  question: (reasons) => `Go although ${reasons.join(', and ')}?`,
  refusal: ({ message, remedy }) => new Error(`refused: ${message}; ${remedy}`),
  declined: () => new Error('declined'),
};
const remarks = [asNote('a', 'a note'), asWarning('b', 'a warning')];
const doubt = asDoubt('c', 'it may fail');
const loss = asLoss('d', 'PVC data is deleted', { remedy: 'keep it', summary: 'data is lost' });
const answering = (answer: boolean) => vi.fn<Confirm>(() => Promise.resolve(answer));

test('a script continues despite a doubt, and is refused for a loss that it has not allowed', async () => {
  await obtainConsent([...remarks, doubt], {}, wording);
  await obtainConsent([loss], { allowDataLoss: true }, wording);
  await expect(obtainConsent([doubt, loss], {}, wording)).rejects.toThrow(
    'refused: PVC data is deleted; keep it',
  );
});

test('a user gets one question with each reason once, and none about notes and warnings', async () => {
  const confirm = answering(true);
  await obtainConsent(remarks, { confirm }, wording);
  await obtainConsent([...remarks, loss, doubt, doubt], { confirm }, wording);
  expect(confirm.mock.calls).toEqual([
    [
      'Go although data is lost, and it may fail?',
      { losses: ['data is lost'], doubts: ['it may fail', 'it may fail'] },
    ],
  ]);
});

test('allowing losses leaves the question about doubts, and a no ends the command', async () => {
  const consent = { confirm: answering(false), allowDataLoss: true };
  await expect(obtainConsent([loss, doubt], consent, wording)).rejects.toThrow('declined');
  expect(consent.confirm.mock.calls[0]?.[1]).toEqual({ losses: [], doubts: ['it may fail'] });
});
