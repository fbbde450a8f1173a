// Takes the pictures of `ordinal ui` for the documents, of a cluster of its own with real pods.
// With a folder as its argument: every page in both themes and in a small window, to look at.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startBrowser, startPage } from '../bench/support/open-page.mjs';
import { startControlPlane } from '../dist/testing.js';

const [folder] = process.argv.slice(2);
const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const IN_DOCUMENTS = [
  'backups-light',
  'sets-light',
  'set-light',
  'set-dark',
  'plan-light',
  'learn-light',
];

const plane = await startControlPlane({ nodes: 3, images: 'host' });
const home = mkdtempSync(join(tmpdir(), 'ordinal-screenshots-'));
// Commands are shown as they are typed where Ordinal is installed.
symlinkSync(here('../bin/ordinal.js'), join(home, 'ordinal'));
const PATH = `${home}${delimiter}${process.env.PATH}`;
const env = { ...process.env, PATH, KUBECONFIG: join(home, 'kubeconfig') };
writeFileSync(env.KUBECONFIG, plane.kubeconfig);
const kubectl = (...words) => execFileSync('kubectl', ['-n', 'shop', ...words], { env });
const ui = await startPage(['ui'], { env, cwd: home });
const browser = await startBrowser();
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 600 } });
  page.setDefaultTimeout(90_000);
  page.on('dialog', (dialog) => void dialog.accept());
  page.on('pageerror', (error) => console.error(error));
  await page.goto(ui.link);
  stage();
  await visit(page);
  await backUp(page);
  await learn(page);
} finally {
  await browser.close();
  await ui.stop();
  await plane.stop();
  rmSync(home, { recursive: true });
}

/** An update that a full volume holds up half way. */
function stage() {
  kubectl('apply', '-f', here('screenshots.yaml'));
  kubectl('rollout', 'status', 'sts/db');
  kubectl('scale', 'sts/db', '--replicas=4');
  kubectl('label', 'pod/db-0', 'role=primary', '--overwrite');
  kubectl('wait', '--for=delete', 'pod/db-4');
  kubectl('exec', 'db-2', '--', 'sh', '-c', 'head -c 130M /dev/zero >/data/dump');
  kubectl('set', 'image', 'sts/db', 'db=db:17.2');
}

async function visit(page) {
  const open = async (place, text) => {
    await page.goto(new URL(`#/${place}`, page.url()).href);
    await page.getByText(text).first().waitFor();
  };
  await open('StatefulSet/shop/db', 'at this rate');
  await page.getByText('is full').first().waitFor();
  await page.getByText('Pale bars').waitFor();
  await take(page, 'set');
  await page.getByRole('button', { name: /^2 / }).click();
  await page.getByRole('button', { name: 'Expand' }).click();
  await page.getByText('kubectl').last().waitFor();
  await take(page, 'grow');
  await page.keyboard.press('Escape');
  for (const [name, place, text] of [
    ['logs', 'StatefulSet/shop/db/logs', 'checkpoint'],
    ['events', 'StatefulSet/shop/db/events', 'SuccessfulCreate'],
    ['figures', 'StatefulSet/shop/db/metrics', 'limit'],
    ['yaml', 'StatefulSet/shop/db/yaml', 'apiVersion'],
    ['shell', 'OrdinalSet/shop/queue/shell', /[#$]\s*$/],
    ['deployment', 'Deployment/shop/web', '3 of 3'],
    ['sets', '', 'Unused volumes'],
    ['volumes', 'volumes', 'A removed member'],
    ['services', 'services', 'headless'],
    ['plan', 'plan/OrdinalSet/shop/queue', 'is unchanged'],
  ]) {
    await open(place, text);
    if (name === 'plan') await editManifest(page);
    await take(page, name);
  }
}

async function backUp(page) {
  const press = (name, part = page) =>
    part.getByRole('button', { name, exact: true }).last().click();
  await page.goto(new URL('#/StatefulSet/shop/ledger/backups', page.url()).href);
  await press('Back up');
  await page.getByRole('dialog').locator('code').waitFor();
  await press('Back up', page.getByRole('dialog'));
  await page.getByText('not verified').waitFor();
  await take(page, 'backups');
  await press('Restore in place');
  await page.getByText('would overwrite').waitFor();
  await take(page, 'restore');
}

async function learn(page) {
  const lesson = await startPage(['learn', '--step', '3'], { env });
  try {
    await page.goto(lesson.link);
    await page.locator('.choice').first().click();
    await page.getByRole('link', { name: 'Next' }).waitFor();
    await take(page, 'learn');
  } finally {
    await lesson.stop();
  }
}

async function editManifest(page) {
  await page.getByText('queue:4').dblclick();
  await page.keyboard.press('End');
  await page.keyboard.type('.1');
  await page.getByRole('button', { name: 'Apply' }).waitFor();
}

async function take(page, name) {
  await page.mouse.move(0, 0);
  const looks = { light: ['light', 1280], dark: ['dark', 1280], small: ['light', 400] };
  mkdirSync(folder ?? here('../docs/images'), { recursive: true });
  for (const [look, [colorScheme, width]] of Object.entries(looks).toReversed()) {
    if (folder === undefined && !IN_DOCUMENTS.includes(`${name}-${look}`)) continue;
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 600 });
    await page.locator(`[data-theme=${colorScheme}]`).waitFor();
    const path = join(folder ?? here('../docs/images'), `ui-${name}-${look}.png`);
    await page.screenshot({ path, fullPage: true });
  }
  await page.emulateMedia({ colorScheme: 'light' });
}
