// SPDX-License-Identifier: GPL-2.0-or-later
// browser.cjs URL DIRECTORY: opens the page in Chromium. Each line of input is a step, and is answered with "ok" or an error.
const assert = require('node:assert');
const {execSync} = require('node:child_process');
const readline = require('node:readline');
const {chromium} = require('playwright-core');

const [url, directory] = process.argv.slice(2);

async function main() {
  const browser = await chromium.launch({executablePath: execSync('command -v chromium').toString().trim()});
  const page = await browser.newPage();
  page.setDefaultTimeout(150000);
  const faults = [];
  page.on('pageerror', error => faults.push(error.message));
  page.on('dialog', dialog => faults.push('a dialog: ' + dialog.message()));
  page.on('console', message => /Content Security Policy|Trusted/.test(message.text()) && faults.push(message.text()));
  page.on('request', request => request.url().startsWith(url) || faults.push('a request to ' + request.url()));
  await page.goto(url);

  const steps = {
    shows: (selector, text) => page.locator(selector, {hasText: text}).waitFor(),
    click: name => page.getByRole('button', {name}).click(),
    reload: () => page.reload(),
    close: () => browser.close(),
    async photograph(name) {
      for (const [width, colorScheme] of [[360, 'dark'], [1100, 'light']]) {
        await page.setViewportSize({width, height: 600});
        await page.emulateMedia({colorScheme});
        await page.screenshot({path: `${directory}/${name}-${width}.png`, fullPage: true});
        assert(await page.evaluate(() => document.documentElement.scrollWidth) <= width, 'the page scrolls sideways');
      }
      assert.equal(await page.locator('td *, h1 *, p *').count(), 0, 'text has become markup');
    },
  };
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [step, ...words] = line.split('\t');
    await steps[step](...words).catch(async error => faults.push(error.message, await page.innerText('body')));
    console.log(faults.length ? JSON.stringify(faults) : 'ok');
  }
  await browser.close();
}

main();
