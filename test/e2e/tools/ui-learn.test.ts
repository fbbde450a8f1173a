// The lesson in a real browser. That all its claims hold is shown in the terminal (learn.test.ts).
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { startBrowser, startPage } from '../../../bench/support/open-page.mjs';
import { STEPS } from '../../../src/tools/lesson/steps.ts';
import { noBrowser, TestPage } from '../support/browser.ts';
import { describeUnless } from '../support/server.ts';

/** What a browser leaves of a screen of 1280 by 800 pixels. */
const LAPTOP = { width: 1280, height: 680 };

describeUnless(noBrowser, 'ordinal learn', () => {
  test('the lesson asks for a guess, runs the experiment live, and deletes its cluster', async () => {
    const [ui, browser] = await Promise.all([startPage(['learn', '--step', '3']), startBrowser()]);
    onTestFinished(async () => {
      await Promise.all([browser.close(), ui.stop()]);
    });
    const at = await TestPage.open(browser, ui.link);
    const [first, second] = STEPS.slice(2).flatMap(({ experiments }) => experiments);
    const { question = '', choices = [], answer = 0, claims = {}, moral = '' } = first ?? {};
    const cluster = at.page.getByRole('region', { name: 'Your cluster' });
    await at.page.setViewportSize(LAPTOP);
    await at.go('learn/1');
    const lastChoice = await at
      .button(STEPS[0]?.experiments[0]?.choices.at(-1) ?? '')
      .boundingBox();
    expect((lastChoice?.y ?? NaN) + (lastChoice?.height ?? NaN)).toBeLessThan(LAPTOP.height);
    await at.go('learn/3');
    await at.sees(question);
    expect(await at.page.locator('main').innerText()).not.toContain(moral);

    await at.button(choices.find((_, index) => index !== answer) ?? '').click();
    await at.sees(`Not quite. The answer: ${choices[answer]}`);
    for (const claim of Object.values(claims)) await at.sees(`seen ${claim}`);
    await at.sees(/kubectl delete pod.db-1.* db-1 is ready/, at.page.getByRole('log'));
    await at.sees(/StatefulSet db .* 0 ready db-0 .* 1 ready db-1 .* 2 ready db-2/, cluster);
    await at.isAccessible();
    await at.fitsSmallWindow();
    const folder = /^cd (\S+)/.exec((await at.page.locator('code').textContent()) ?? '')?.[1] ?? '';
    expect(existsSync(folder)).toBe(true);

    await at.page.getByRole('link', { name: 'Next' }).click();
    await at.button(second?.choices[second.answer] ?? '').click();
    await at.sees('Right.');
    await at.go('learn/end');
    await at.sees('You guessed 1 of 2 right.');
    expect(at.faults).toEqual([]);
    expect([await ui.stop(), existsSync(folder)]).toEqual([0, false]);
    expect(ui.errorOutput()).toMatch(/has been deleted\. .*learn --step 4\n$/s);
  });
});
