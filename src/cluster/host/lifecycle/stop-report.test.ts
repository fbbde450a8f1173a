import { expect, test } from 'vitest';
import { describeWaiting } from './stop-report.ts';

test.each([
  [30, 'waiting for default/web-0 to terminate, until 12:00:30 at the latest'],
  [
    7 * 24 * 3600,
    'waiting for default/web-0 to terminate, until Tue Dec 29 2026, 12:00:00 at the latest',
  ],
])(
  'the message for a pod termination wait of %i s includes the date only if the wait ends on another day',
  (seconds, text) => {
    const noon = new Date(2026, 11, 22, 12).getTime();
    const pod = { name: 'default/web-0', untilMs: noon + seconds * 1000 };
    expect(describeWaiting([pod], noon)).toBe(text);
  },
);
