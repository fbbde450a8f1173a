import { expect, test } from 'vitest';
import { messageText, type Message } from './terminal-message.ts';

const linesOf = (message: Message, columns = 40) =>
  messageText(message, { isTTY: true, columns }).trimEnd().split('\n');

const ERROR = {
  cause: 'ordinal: PVC shop/data-db-0 cannot be created, because its volume is missing',
  remedy: 'create that volume, and try again',
  code: 'ORD_RESTORE',
};

test('a pipe gets one line, with the remedy in parentheses', () => {
  expect(messageText(ERROR, {})).toBe(`${ERROR.cause} (${ERROR.remedy}) [ORD_RESTORE]\n`);
  expect(messageText({ cause: 'warning: it is full', remedy: 'delete it' }, {})).toBe(
    'warning: it is full; delete it\n',
  );
  expect(messageText({ cause: 'It is full', remedy: 'Delete it' }, {})).toBe(
    'It is full. Delete it\n',
  );
});

test('a terminal gets the cause and then the remedy, wrapped at its width', () => {
  expect(linesOf(ERROR)).toEqual([
    'ordinal: PVC shop/data-db-0 cannot be',
    '  created, because its volume is missing',
    '  [ORD_RESTORE]',
    'hint: create that volume, and try again',
  ]);
});

test.for(['delete', 'expand'])('only the field is a remedy, whatever the verb: %s', (verb) => {
  expect(linesOf({ cause: 'it is full', remedy: `${verb} it` })).toEqual([
    'it is full',
    `hint: ${verb} it`,
  ]);
  expect(linesOf({ cause: `it is full; ${verb} it` })).toEqual([`it is full; ${verb} it`]);
});

const PATCH = `kubectl patch pv/disk -p '{"note": "a; b,  c. (d)"}' --type=merge`;
const UP = "node '/my tools/ordinal.js' up --data-dir '/it'\\''s here'";

test.for([
  [`run \`${PATCH}\`, and try again`, ['hint: run', `    ${PATCH}`, '  and try again']],
  [`repair it: \`${PATCH}\`. Then wait`, ['hint: repair it:', `    ${PATCH}`, '  Then wait']],
  [`start one with \`${UP}\``, ['hint: start one with', `    ${UP}`]],
  [`run these:\n  ${PATCH}\nthen wait`, ['hint: run these:', `  ${PATCH}`, 'then wait']],
  [
    'find the cause of that with `ordinal why sts/db`',
    ['hint: find the cause of that with', '  `ordinal why sts/db`'],
  ],
  [
    'replace the member with ordinal 3 of sts/db before the others',
    ['hint: replace the member with ordinal 3', '  of sts/db before the others'],
  ],
] as const)('commands stay whole, and prose does not: %s', ([remedy, lines]) => {
  expect(linesOf({ cause: 'failed', remedy }).slice(1)).toEqual(lines);
});

test('the code does not follow a command, with which it would be pasted', () => {
  expect(linesOf({ cause: `it failed:\n  ${PATCH}`, code: 'ORD_X' })).toEqual([
    'it failed [ORD_X]:',
    `  ${PATCH}`,
  ]);
});
