// What a learner does besides guessing: reloading, cancelling, and changing the cluster. The tests
// share one lesson, and run in order.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startBrowser, startPage } from '../../../bench/support/open-page.mjs';
import { experimentOf } from '../../../src/tools/lesson/lesson.ts';
import { noBrowser, PATIENCE, TestPage } from '../support/browser.ts';
import { describeUnless, ordinalWords } from '../support/server.ts';

/** What a browser leaves of a screen of 1280 by 800 pixels. */
const LAPTOP = { width: 1280, height: 680 };

describeUnless(noBrowser, 'the page of the lesson, beside the straight path', () => {
  let at: TestPage;
  let pid: number;
  let stop: () => Promise<unknown>;
  let inTerminal: (...words: string[]) => Promise<string>;
  beforeAll(async () => {
    const [ui, browser] = await Promise.all([startPage(['learn']), startBrowser()]);
    ({ pid } = ui);
    stop = () => Promise.all([browser.close(), ui.stop()]);
    at = await TestPage.open(browser, ui.link);
    await at.button(experimentOf('pods-come-and-go').choices[2]!).click();
    await at.page.getByText('Right.').waitFor();
    const entrance = (await at.page.locator('code').textContent()) ?? '';
    const script = `${entrance} && "$@"`;
    inTerminal = async (...words) =>
      (await promisify(execFile)('sh', ['-c', script, 'sh', ...ordinalWords, ...words])).stdout;
  }, 180_000);
  afterAll(() => stop());
  afterEach(() => expect(at.faults).toEqual([]));

  async function guess(id: string, how: 'right' | 'wrong'): Promise<void> {
    const { question, choices, answer } = experimentOf(id);
    await at.go(`learn/${id}`);
    await at.sees(question);
    await at.button(choices.find((_, index) => (index === answer) === (how === 'right'))!).click();
  }
  const focused = () => at.page.evaluate('document.activeElement.textContent');
  const cluster = () => at.page.getByRole('region', { name: 'Your cluster' });

  test('a running experiment, the answers and the score survive a reload', async () => {
    await guess('volume-each', 'wrong');
    await at.button('Cancel').waitFor();
    await at.page.reload();
    await at.sees('Not quite.');
    await at.sees(/exec db-0 .*hello/, at.page.getByRole('log'));
    await at.go('learn/end');
    await expect.poll(focused, PATIENCE).toBe('Summary');
    await at.page.reload();
    await at.sees('You guessed 1 of 2 right.');
  });

  test('opening a question changes nothing, and says that a guess resets the cluster', async () => {
    await inTerminal('scale', 'statefulset/db', '--replicas=4');
    await inTerminal('exec', 'db-0', '--', 'sh', '-c', 'echo mine >/data/mine');
    await at.go('learn/1');
    await at.sees('Another experiment has used the cluster since.');
    await at.go('learn/5');
    await at.sees('Your guess resets the cluster. That undoes your own changes');
    await at.sees(/3 ready db-3/, cluster());
    expect(await inTerminal('exec', 'db-0', '--', 'cat', '/data/mine')).toBe('mine\n');
  });

  test('a narrow window shows the experiment, which can be cancelled and then does not count', async () => {
    await at.page.setViewportSize({ width: 800, height: 700 });
    await guess('never-twice', 'wrong');
    await at.sees(/break node/, at.page.getByRole('log'));
    // The experiment must not end while the window is measured.
    process.kill(pid, 'SIGSTOP');
    onTestFinished(() => void process.kill(pid, 'SIGCONT'));
    for (const part of [at.button('Cancel'), cluster(), at.page.getByRole('log')]) {
      const { y = NaN, height = NaN } = (await part.boundingBox()) ?? {};
      expect([y >= 0, y + height <= 700]).toEqual([true, true]);
    }
    await at.button('Cancel').press('Enter');
    process.kill(pid, 'SIGCONT');
    await at.sees('Cancelled. This run does not count');
    expect(await focused()).toBe('Run it again');
    await at.page.setViewportSize(LAPTOP);
    await at.go('learn/end');
    await at.sees(
      'You guessed 1 of 2 right. Guesses that do not count, because their result was not seen: 1.',
    );
  });

  test('a result that was not observed marks no guess as wrong', async () => {
    // No change by a learner is certain to land within an experiment, so its verdict is replaced.
    const other = await at.page
      .context()
      .browser()!
      .newPage({ storageState: await at.page.context().storageState() });
    onTestFinished(() => other.close());
    await other.routeWebSocket(/socket/, (socket) =>
      socket
        .connectToServer()
        .onMessage((message) =>
          socket.send(String(message).replaceAll('"holds":true', '"holds":false')),
        ),
    );
    await other.goto(new URL('#/learn/volume-each', at.page.url()).href);
    await at.sees(/No result\. This run does not count.* not observed/, other.locator('main'));
    expect(await other.locator('main').innerText()).not.toMatch(/Not quite|The answer/);
  });

  test('the stuck set is still there beside its answer', async () => {
    await guess('all-at-once', 'right');
    await at.sees('Right. The answer: None.');
    await at.sees(/peers · 0 of 3 ready/, cluster());
    const log = at.page.getByRole('log');
    expect(await log.evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
    expect(await at.page.locator('.choice:not([aria-disabled=true])').count()).toBe(1);
    await at.button('Run it again').dblclick();
    await at.button('Cancel').waitFor();
    await at.sees('Right. The answer: None.');
    await cluster().getByText('peers-0', { exact: true }).click();
    await at.sees('Logs of peers-0');
  });

  test('the files that are named for a reader without kubectl do what the patches do', async () => {
    await guess('volume-waits', 'right');
    await at.sees('Right.');
    await expect(inTerminal('apply', '-f', 'db-larger.yaml')).rejects.toThrow(
      /volumeClaimTemplates/,
    );
    await inTerminal('apply', '-f', 'pvc-larger.yaml');
    expect(await inTerminal('get', 'pvc/data-db-0', '-o', 'yaml')).toContain('storage: 32Mi');
  });

  test('an unknown address is not the summary, which says when there is nothing to explore', async () => {
    await guess('claims-remain', 'right');
    await at.sees('Right.');
    await at.sees(
      /apply -f db\.yaml.* exec db-0 .*still here.* apply -f db\.yaml/,
      at.page.getByRole('log'),
    );
    await at.go('learn/end');
    await at.sees("The lesson's namespace is empty now.");
    await at.isAccessible();
    await at.go('learn/8');
    await at.sees('The lesson has no such page');
    await at.go('learn/');
    await at.sees('step 1 of 7');
  });
});
