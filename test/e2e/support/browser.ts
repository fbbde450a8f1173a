// The page in a real browser, as its tests drive it.
import axe from 'axe-core';
import type { Browser, Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { chromiumPath } from '../../../bench/support/open-page.mjs';

export const noBrowser =
  chromiumPath === undefined ? 'there is no chromium in the PATH' : undefined;

/** For what hangs; a busy machine takes long. */
export const PATIENCE = { timeout: 60_000 };

export class TestPage {
  readonly page: Page;
  /** Uncaught errors, breaches of the content policy, and requests to anywhere else. */
  readonly faults: string[] = [];

  private constructor(page: Page) {
    this.page = page;
  }

  static async open(browser: Browser, link: string): Promise<TestPage> {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    const opened = new TestPage(page);
    const { faults } = opened;
    page.setDefaultTimeout(PATIENCE.timeout);
    page.on('pageerror', (error) => faults.push(error.message));
    page.on('console', (line) => {
      if (line.text().includes('Content Security Policy')) faults.push(line.text());
    });
    page.on('request', (request) => {
      if (new URL(request.url()).origin !== new URL(link).origin) faults.push(request.url());
    });
    // The page asks before a reload discards a manifest.
    page.on('dialog', (dialog) => void dialog.accept());
    await page.goto(link);
    return opened;
  }

  async go(place: string): Promise<void> {
    await this.page.goto(new URL(`#/${place}`, this.page.url()).href);
  }

  /** Waits until the text is in a part of the page. */
  async sees(text: string | RegExp, part: Locator = this.page.locator('main')): Promise<void> {
    const look = async () => (await part.allInnerTexts()).join('\n').replaceAll(/\s+/g, ' ');
    await expect.poll(look, PATIENCE).toMatch(text);
  }

  button(name: string | RegExp, part: Locator | Page = this.page): Locator {
    return part.getByRole('button', { name, exact: true });
  }

  mailbox(name: string): Locator {
    const members = this.page.getByRole('list', { name: 'Members' }).getByRole('listitem');
    return members.filter({ has: this.page.getByText(name, { exact: true }) });
  }

  /** Presses a button, fills its dialog in, and runs the command, which has to look so. */
  async run(button: Locator, command: RegExp, fields: Record<string, string> = {}): Promise<void> {
    await button.click();
    const dialog = this.page.getByRole('dialog');
    for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
    await this.sees(command, dialog.locator('code'));
    await dialog.getByRole('button').last().click();
  }

  /** Also waits until the dialog has closed, as it does after a success with little output. */
  async act(button: Locator, command: RegExp, fields: Record<string, string> = {}): Promise<void> {
    await this.run(button, command, fields);
    await this.sees(/^$/, this.page.getByRole('dialog'));
  }

  /** The card of the newest backup or restore. */
  get job(): Locator {
    return this.page.locator('.job').first();
  }

  /** Waits for the result of that job, and dismisses it. */
  async endsJob(result: RegExp): Promise<void> {
    await this.button('Dismiss', this.job).waitFor({ timeout: 3 * PATIENCE.timeout });
    await this.sees(result, this.job);
    const name = (await this.job.getAttribute('aria-label')) ?? '';
    await this.button('Dismiss', this.job).click();
    await this.sees(/^$/, this.page.getByRole('region', { name, exact: true }));
  }

  /** Opens a manifest on the Plan page. */
  async plan(text: string): Promise<void> {
    const file = { name: 'manifest.yaml', mimeType: '', buffer: Buffer.from(text) };
    await this.page.getByLabel('Open files').setInputFiles(file);
  }

  /** By axe-core, in both themes. */
  async isAccessible(): Promise<void> {
    await this.page.evaluate(`window.axe || (() => { ${axe.source} })(), 0`);
    const found = await this.page.evaluate(`(async () => {
      const { dataset } = document.documentElement;
      const before = dataset.theme;
      const all = await axe.run({ resultTypes: ['violations'] });
      dataset.theme = before === 'dark' ? 'light' : 'dark';
      const other = await axe.run({ resultTypes: ['violations'], runOnly: ['color-contrast'] });
      dataset.theme = before;
      return [...all.violations, ...other.violations].flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => id + ': ' + html + ' ' + failureSummary));
    })()`);
    expect(found).toEqual([]);
  }

  /** Nothing makes a small window scroll sideways. */
  async fitsSmallWindow(): Promise<void> {
    await this.page.setViewportSize({ width: 380, height: 700 });
    const excess = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
    await expect.poll(() => this.page.evaluate(excess), PATIENCE).toBe(0);
    await this.page.setViewportSize({ width: 1280, height: 900 });
  }
}
